"""packaging/container/kubernetes.yaml, changed only to fit one small machine."""

import yaml

import image
from fixture import KubernetesTest
from manual import CONTAINERS


def fit_to_one_node(pod):
    del pod["affinity"]
    for container in pod["containers"]:
        container.update(image=f"{image.REPOSITORY}:{image.TAGS[0]}", imagePullPolicy="Never")


class Manifest(KubernetesTest):
    def test_forms_a_cluster_that_survives_a_deleted_pod(self):
        path = self.shell.home / "packaging/container/kubernetes.yaml"
        objects = list(yaml.safe_load_all(path.read_text()))
        for each in objects:
            if each["kind"] == "StatefulSet":
                fit_to_one_node(each["spec"]["template"]["spec"])
        path.write_text(yaml.safe_dump_all(objects))
        secrets = CONTAINERS["mkdir -m 700"].partition("export")[0]
        self.shell.type(secrets, CONTAINERS["create secret"])
        self.namespace.wait_for_nodes(3)
        self.start_writers(password=self.shell.password())
        with self.step("deleted pod"):
            self.namespace.kubectl("delete", "pod", min(self.namespace.nodes()))
            self.namespace.wait_for_nodes(3)
