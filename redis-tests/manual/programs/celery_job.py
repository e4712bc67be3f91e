"""Runs one task of Celery, and prints its result. See ../advice_test.py."""

import os

from celery import Celery
from celery.contrib.testing.worker import start_worker

url = (f"rediss://shop:{os.environ['PASSWORD']}@10.0.0.2:6379/0?ssl_cert_reqs=required"
       "&ssl_ca_certs=ca.crt&ssl_certfile=client.crt&ssl_keyfile=client.key")
prefix = {"global_keyprefix": "shop:"}
app = Celery(broker=url, backend=url)
app.conf.update(broker_transport_options=prefix, result_backend_transport_options=prefix)


@app.task
def double(number):
    return 2 * number


with start_worker(app, perform_ping_check=False, shutdown_timeout=60):
    double.apply_async([0], countdown=600)  # the worker puts this one back when it stops
    result = double.delay(5).get(timeout=60)
os.write(1, b"%d\n" % result)  # the worker has redirected sys.stdout
