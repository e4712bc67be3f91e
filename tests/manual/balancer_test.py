"""The checklist's HAProxy in front of production nodes."""

import re
import signal
from pathlib import Path

from fixture import ManualTest, leader_of, of_page, wait_for, wait_for_output, wait_to_see

CLIENT = ("redis-cli -h 10.0.0.4 --tls --cacert tls/ca.crt --cert tls/client.crt "
          "--key tls/client.key --user shop --pass own-shop-password --no-auth-warning")


class Balancer(ManualTest):
    def start_balancer(self, section, nodes):
        self.front = self.machine(4)
        self.hand_certificates(nodes[0], self.front)
        # The section `global` needs a second user.
        debians = Path("/etc/haproxy/haproxy.cfg").read_text()
        defaults = re.search(r"^defaults\n(\s.*\n)*", debians, re.M)[0]
        self.front.write("haproxy.cfg", defaults + "option log-health-checks\n" + section)
        self.balancer = self.serve(self.front, "haproxy -f haproxy.cfg -n 100", CLIENT)

    def wait_for_passed_checks(self, nodes):
        """Until a node has passed a check, HAProxy drops it at the first failure, not the third."""
        def newest_results():
            pattern = r"Health check for server (\S+) (\w+)"
            return list(dict(re.findall(pattern, self.balancer.output())).values())
        wait_for("passed health checks", lambda: newest_results() == ["succeeded"] * len(nodes))

    def block_a_client_at_each(self, nodes):
        clients = {}
        for _ in nodes:
            name = f"shop:jobs:{len(self.front.programs)}"
            client = self.front.start(f"{CLIENT} blpop {name} 0")
            node = wait_for("the client at another node", lambda: next((
                node for node in nodes if node not in clients
                and "cmd=blpop" in node.send(f"CLIENT LIST LADDR {node.address}:6379 TYPE normal")
            ), None))
            clients[node] = client, name
        return clients

    def expect_one_node_to_reach_all_clients(self, nodes):
        self.wait_for_passed_checks(nodes)
        clients = self.block_a_client_at_each(nodes)
        self.assertEqual(nodes[0].send("CLIENT LIST").count("cmd=blpop"), len(nodes))
        self.assertEqual(nodes[0].send("CLIENT KILL USER shop"), f"(integer) {len(nodes)}")
        for client, _ in clients.values():
            self.assertNotEqual(client.process.wait(60), 0)

    def expect_loss_costs_only_its_clients(self, nodes, lose):
        self.wait_for_passed_checks(nodes)
        clients = self.block_a_client_at_each(nodes)
        leader = leader_of(nodes)
        lose(leader)
        self.assertNotEqual(clients.pop(leader)[0].process.wait(60), 0)
        for node in clients:
            wait_to_see(node, "kvorum-cli set elected yes", "OK")
        for client, name in clients.values():
            self.front.run(f"{CLIENT} rpush {name} job; {CLIENT} incr shop:count")
            wait_for_output(client, "\njob\n")
        return leader

    @of_page("operate/checklist.md")
    def test_checklist(self, page):
        settings = 'metrics.bind = ["*"]\n'
        nodes = self.production_cluster(settings, more_hosts="10.0.0.4", timing="")
        self.assertEqual([nodes[0].option(name) for name in ("fsync", "write-quorum")],
                         ["always", "majority"])
        self.start_balancer(page["listen kvorum"], nodes)
        self.expect_one_node_to_reach_all_clients(nodes)
        lost = self.expect_loss_costs_only_its_clients(nodes, lambda node: node.set_cable("down"))
        lost.service.stop(signal.SIGKILL)
        lost.set_cable("up")
        lost.start_service()
        self.expect_loss_costs_only_its_clients(
            nodes, lambda node: node.service.stop(signal.SIGKILL))
        self.assertEqual(self.front.run(f"{CLIENT} get shop:count"), '"4"\n')
