"""packaging/container/kubernetes.yaml, changed only to fit one small machine."""

import yaml

import image
from fixture import KubernetesTest
from release import ROOT


def fit_to_one_node(pod):
    del pod["affinity"]
    for container in pod["containers"]:
        container.update(image=f"{image.REPOSITORY}:{image.TAGS[0]}", imagePullPolicy="Never")
        container["resources"]["requests"]["cpu"] = "100m"


class Manifest(KubernetesTest):
    def test_forms_a_cluster_that_survives_a_deleted_pod(self):
        text = (ROOT / "packaging/container/kubernetes.yaml").read_text()
        objects = list(yaml.safe_load_all(text))
        for each in objects:
            if each["kind"] == "StatefulSet":
                fit_to_one_node(each["spec"]["template"]["spec"])
        self.namespace.create_secret("kvorum", {
            "kvorum.toml": 'node.requirepass = "password"\ncluster.secret = "a-cluster-secret"\n'})
        self.namespace.create(*objects)
        self.namespace.wait_for_nodes(3)
        self.start_writers(password="password")
        with self.step("deleted pod"):
            self.namespace.kubectl("delete", "pod", min(self.namespace.nodes()))
            self.namespace.wait_for_nodes(3)
