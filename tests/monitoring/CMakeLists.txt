# The metrics port of real processes. prometheus_test.py and page_test.py need the packages of
# `scripts/install-dependencies long`.
kvorum_python_tests(PREFIX monitoring. ENVIRONMENT KVORUM_SERVER=$<TARGET_FILE:kvorum-server>)
