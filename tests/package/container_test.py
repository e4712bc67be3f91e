"""The commands of packaging/container/, without a container engine: the image's last stage is run
on a bare system, and each container is an overlay over that, with a network namespace."""

import functools
import json
import re
import shutil
import unittest

import yaml

import cluster
from common import SOURCE, run, wait_for
from packages import packages
from systems import Switch, System

EXAMPLES = SOURCE / "packaging/container"
PASSWORD = "of the clients"
SECRETS = f'node.requirepass = "{PASSWORD}"\ncluster.secret = "for nodes"\n'
OPTION_DIR = "/run/kvorum/options"


@functools.cache
def last_stage():
    text = (EXAMPLES / "Containerfile").read_text().replace("\\\n", " ").rpartition("\nFROM ")[2]
    return dict(re.findall(r"^([A-Z]+) (.*)$", text, re.MULTILINE))


@functools.cache
def image():
    system = System()
    target, command = re.fullmatch(r"--mount=\S*target=(\S+) (.*)", last_stage()["RUN"]).groups()
    system.path(target).mkdir()
    shutil.copy(packages()[0], system.path(target))
    system.run("sh", "-c", command)
    return system


def without_variables(text):
    """A Compose file as it is read when no variable is set."""
    return re.sub(r"\$(\$)|\$\{\w+:-(.*?)\}", lambda found: found[1] or found[2], text)


class ImageTest(unittest.TestCase):
    def test_has_the_tools(self):
        image().run("redis-cli", "--version")
        image().run("rclone", "version")
        self.assertTrue(image().path("/etc/ssl/certs/ca-certificates.crt").exists())

    def test_is_healthy_only_while_the_server_runs(self):
        system, user = System(lower=image().root), last_stage()["USER"]
        Switch().connect(system, "10.0.0.1")
        check = json.loads(last_stage()["HEALTHCHECK"].partition(" CMD ")[2])
        self.assertEqual(system.start(user, check).wait(30), 1)
        server = system.start(user, [*json.loads(last_stage()["ENTRYPOINT"]),
                                     "--data-dir=/data/data", "--requirepass", PASSWORD])
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        wait_for("health", lambda: system.start(user, check).wait(30) == 0)


class Containers(unittest.TestCase):
    """Three of them, with read-only roots. `names` are those that the engine's DNS would know."""

    def make(self, names, secrets_path):
        self.switch, self.names, self.processes = Switch(), names, {}
        self.systems = [System(lower=image().root) for _ in names]
        self.operator = cluster.Operator(self.switch, self.systems,
                                         ["--pass", PASSWORD, "--no-auth-warning"])
        self.addCleanup(self.kill_all)
        for number, system in enumerate(self.systems, 1):
            self.switch.connect(system, f"10.0.0.{number}")
            system.path(secrets_path).parent.mkdir(parents=True)
            system.path(secrets_path).write_text(SECRETS)
            system.path(OPTION_DIR).mkdir(parents=True)
            system.path("/etc/hosts").touch()
            for writable in (system.path(last_stage()["VOLUME"]), system.path("/etc/hosts")):
                run("mount", "--bind", writable, writable)
            run("mount", "--options", "remount,bind,ro", system.root)

    def publish_names(self):
        lines = [f"{system.address} {name}\n" for system, name in zip(self.systems, self.names)]
        for system in self.systems:
            system.path("/etc/hosts").write_text("".join(lines))

    def kill_all(self):
        for process in self.processes.values():
            process.kill()
            process.wait()

    def expect_value_everywhere(self, value):
        self.operator.wait_until_whole()
        for system in self.systems:
            self.assertEqual(self.operator.ask(system, "GET", "k"), value)


class ComposeTest(Containers):
    def setUp(self):
        document = yaml.safe_load(without_variables((EXAMPLES / "compose.yaml").read_text()))
        services = {name: service for name, service in document["services"].items()
                    if service.get("deploy") != {"replicas": "0"}}
        self.services = list(services.values())
        self.make(list(services), f"/run/secrets/{self.services[0]['secrets'][0]['target']}")
        self.publish_names()

    def start(self, index):
        service = self.services[index]
        self.processes[index] = self.systems[index].start(
            last_stage()["USER"], service["entrypoint"] + service["command"])

    def is_healthy(self, index):
        _, line = self.services[index]["healthcheck"]["test"]
        return self.systems[index].start(last_stage()["USER"], ["sh", "-c", line]).wait(30) == 0

    def test_the_services_form_a_cluster(self):
        for index in range(3):
            self.start(index)
        self.assertEqual(self.operator.ask(self.operator.wait_until_whole(), "SET", "k", "v"), "OK")
        self.expect_value_everywhere("v")

    def test_a_service_is_healthy_only_in_a_cluster(self):
        self.start(0)
        wait_for("the node", lambda: self.operator.info(self.systems[0]))
        self.assertFalse(self.is_healthy(0))
        self.start(1)
        self.start(2)
        wait_for("health", lambda: all(self.is_healthy(index) for index in range(3)))


class StatefulSetTest(Containers):
    def setUp(self):
        documents = yaml.safe_load_all((EXAMPLES / "kubernetes.yaml").read_text())
        found = next(each for each in documents if each["kind"] == "StatefulSet")
        spec = found["spec"]
        self.pods = [f"{found['metadata']['name']}-{index}" for index in range(spec["replicas"])]
        self.user = "{runAsUser}:{runAsGroup}".format(**spec["template"]["spec"]["securityContext"])
        self.container, = spec["template"]["spec"]["containers"]
        mounts = {each["name"]: each["mountPath"] for each in self.container["volumeMounts"]}
        self.make([f"{pod}.shop.svc" for pod in self.pods], f"{mounts['secrets']}/kvorum.toml")

    def start(self, index):
        fields = {"metadata.name": self.pods[index], "metadata.namespace": "shop"}
        variables = [f"{each['name']}={fields[each['valueFrom']['fieldRef']['fieldPath']]}"
                     for each in self.container["env"]]
        self.processes[index] = self.systems[index].start(self.user, self.container["command"],
                                                          variables)

    def start_all(self):
        """The pods run before their names are known or corrected."""
        for index in range(3):
            self.start(index)
        for system in self.systems:
            wait_for("the node", lambda: self.operator.info(system))
        self.publish_names()
        return self.operator.wait_until_whole()

    def probe(self, index, kind):
        request = self.container[kind]["httpGet"]
        port, = (each for each in self.container["ports"] if each["name"] == request["port"])
        code = ("import http.client, sys; c = http.client.HTTPConnection(sys.argv[1]); "
                "c.request('GET', sys.argv[2]); print(c.getresponse().status)")
        address = f"{self.systems[index].address}:{port['containerPort']}"
        return run(*self.switch.enter, "/usr/bin/python3", "-c", code, address, request["path"])

    def test_the_cluster_follows_its_pods_to_new_addresses(self):
        self.assertEqual(self.operator.ask(self.start_all(), "SET", "k", "0"), "OK")
        for index in (2, 1, 0):  # a rolling update
            self.processes[index].terminate()
            self.assertEqual(self.processes[index].wait(120), 0)
            self.switch.connect(self.systems[index], f"10.0.0.{11 + index}")
            self.start(index)
            self.publish_names()
            self.operator.wait_until_whole()
            self.assertEqual(self.operator.ask(self.systems[index], "INCR", "k"), str(3 - index))
        # All die, and each gets another one's address: the old names lead to the wrong nodes.
        self.kill_all()
        for index, system in enumerate(self.systems):
            self.switch.connect(system, f"10.0.0.{11 + (index + 1) % 3}")
        self.start_all()
        self.expect_value_everywhere("3")

    def test_a_pod_alone_is_live_but_not_ready(self):
        self.start(0)
        wait_for("the node", lambda: self.operator.info(self.systems[0]))
        self.assertEqual(self.probe(0, "livenessProbe"), "200")
        self.assertEqual(self.probe(0, "readinessProbe"), "503")
        self.start(1)
        self.start(2)
        self.publish_names()
        wait_for("readiness", lambda: all(self.probe(each, "readinessProbe") == "200"
                                          for each in range(3)))
