# The metrics port of real processes. Each class of these files is one test.
function(monitoring_tests file)
  foreach(class IN LISTS ARGN)
    add_test(NAME monitoring.${file}.${class}
             COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${file}_test.py ${class})
    set_tests_properties(
      monitoring.${file}.${class} PROPERTIES LABELS integration TIMEOUT 300 ENVIRONMENT
                                             KVORUM_SERVER=$<TARGET_FILE:kvorum-server>)
  endforeach()
endfunction()

monitoring_tests(http Requests Start SlowClients)
monitoring_tests(metrics Standalone)
monitoring_tests(health Standalone Failover Members Behind Busy Hung)
monitoring_tests(failures HungSync Source Readers Backups Memory Settings)
monitoring_tests(renewal Certificates)
monitoring_tests(regions Regions)
monitoring_tests(shards Shards)
# These need the packages of `scripts/install-dependencies long`.
monitoring_tests(prometheus Rules RealCluster RealRegions)
monitoring_tests(page Page RegionsPage ShardsPage)
