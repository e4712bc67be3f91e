"""One test's namespace in the Kubernetes of one-node, and the pods of kvorum in it."""

import json
import subprocess
import time

DEADLINE_SECONDS = 300


def run(*command, text_in="", check=True):
    result = subprocess.run(command, input=text_in, capture_output=True, text=True)
    if check and result.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, command))}:\n{result.stdout}{result.stderr}")
    return result


def wait_until(what, condition):
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(f"gave up waiting until {what}")
        time.sleep(0.5)


def is_ready(pod):
    ready = any(each["ready"] for each in pod["status"].get("containerStatuses", []))
    return ready and "deletionTimestamp" not in pod["metadata"]


class Namespace:
    def __init__(self, name):
        self.name = name
        self.kubectl("create", "namespace", name)
        wait_until("pods can be created", lambda: self.get("serviceaccounts")["items"])

    def delete(self):
        """Returns when the pods are gone, so that the next test has their share of the node."""
        self.kubectl("delete", "namespace", self.name, f"--timeout={DEADLINE_SECONDS}s")

    def kubectl(self, *arguments, **options):
        return run("kubectl", "--namespace", self.name, *arguments, **options)

    def get(self, *what):
        return json.loads(self.kubectl("get", *what, "--output=json").stdout)

    def create(self, *objects):
        self.kubectl("create", "--filename=-", text_in="\n".join(map(json.dumps, objects)))

    def create_secret(self, name, data):
        self.create({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name},
                     "stringData": data})

    def service_address(self, name="kvorum"):
        return self.get("service", name)["spec"]["clusterIP"]

    def nodes(self):
        """The StatefulSet's pods by name."""
        pods = self.get("pods", "--selector=statefulset.kubernetes.io/pod-name")["items"]
        return {pod["metadata"]["name"]: pod for pod in pods}

    def containers(self):
        """The id of each node's container, which changes at every restart."""
        return {name: pod["status"]["containerStatuses"][0]["containerID"].partition("://")[2]
                for name, pod in self.nodes().items()}

    def signal(self, pod, signal):
        run("ctr", "tasks", "kill", "--signal", signal, self.containers()[pod])

    def wait_for_nodes(self, count):
        wait_until(f"there are {count} pods, all ready",
                   lambda: list(map(is_ready, self.nodes().values())) == [True] * count)

    def print_state(self):
        print(self.kubectl("get", "pods,jobs,persistentvolumeclaims").stdout)
        print(*self.kubectl("events", "--types=Warning").stdout.splitlines()[-10:], sep="\n")
        for pod in self.kubectl("get", "pods", "--output=name").stdout.split():
            print(f"--- {pod}\n{self.kubectl('logs', pod, '--tail=25', check=False).stdout}")
