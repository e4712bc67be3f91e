"""A node that has lost its disk starts with its files and flags, and must not serve as a new, empty
server. KVORUM_SERVER names the program."""

import shutil
import unittest

from integration.persistence.lost_records_test import Region, Servers, wait_for, wal_tool

from harness.regions import Refused

UNSAVED = "files and flags lack "
REGION = ("region-name", "eu", "region-secret", "of the regions")


def address(node):
    return f"127.0.0.1:{node.port}"


def as_flags(options):
    return [f"--{name}={value}" for name, value in zip(options[::2], options[1::2])]


class LostDisks(Servers):
    def start_in_use(self, name, *flags):
        node = self.node(name)
        node.add_config_file()
        node.command += flags
        node.start()
        self.write(node)
        return node

    def wipe(self, *nodes):
        for node in nodes:
            node.kill()
            shutil.rmtree(self.root / node.name)
        for node in nodes:
            node.start()

    def expect_no_keys_served(self, node, error):
        def is_refused(*command):
            try:
                reply = node.ask(*command)
            except Refused as refusal:
                return error in str(refusal)
            self.fail(f"{command} is answered with {reply}")

        wait_for(lambda: is_refused("SET", "key0", "stray") and is_refused("GET", "key0"), error)


class Growth(LostDisks):
    def test_it_is_refused_until_the_options_are_saved(self):
        first, second = self.start_in_use("first"), self.node("second")
        options = ("cluster-id", "grown", "cluster-secret", "secret",
                   "peers", f"1={address(first)},2={address(second)}")
        first.ask("CONFIG", "SET", *options)
        with self.assertRaisesRegex(Refused, UNSAVED + "cluster-id, .*CONFIG REWRITE"):
            first.ask("MEMBER", "ADD", 2, address(second))
        first.ask("CONFIG", "REWRITE")
        wait_for(lambda: first.ask("MEMBER", "ADD", 2, address(second)), "it is added")
        second.command += ["--id", "2", *as_flags(options)]
        second.start()
        wait_for(lambda: first.info("quorum")["voters"] == "2", "both vote")
        self.wipe(first)
        self.expect_no_keys_served(first, "CLUSTERDOWN")

    def test_a_declared_list_in_the_flags_that_names_only_this_node_holds_it_back(self):
        node = self.node("first")
        node.command += as_flags(("cluster-id", "grown", "cluster-secret", "secret", "peers",
                                  f"1={address(node)}", "members-follow-peers", "yes"))
        node.start()
        self.write(node)
        node.ask("CONFIG", "SET", "peers", f"1={address(node)},2={address(self.node('second'))}")
        wait_for(lambda: UNSAVED + "the other nodes in peers"
                 in node.info("quorum").get("members_wait_reason", ""), "it waits")
        self.assertEqual(len(node.ask("MEMBER", "LIST")), 1)


class Shard(LostDisks):
    def test_it_joins_only_with_a_saved_secret(self):
        first, second = nodes = [self.node(name) for name in ("first", "second")]
        for node in nodes:
            node.add_config_file()
            node.command += ["--cluster-id", node.name, "--peers", f"1={address(node)}"]
            node.start()
            self.keys(node)
            node.ask("CONFIG", "SET", "shard-secret", "secret")
        create = ("SHARD", "CREATE", address(first), address(second))
        for node in nodes:
            with self.assertRaisesRegex(Refused, UNSAVED + "shard-secret"):
                first.ask(*create)
            node.ask("CONFIG", "REWRITE")
        first.ask(*create)
        first.kill()  # so that nobody tells the other one what it was
        self.wipe(second)
        self.expect_no_keys_served(second, "CLUSTERDOWN")


class FirstRegion(LostDisks):
    def test_it_is_created_only_with_saved_options(self):
        node = self.start_in_use("eu")
        node.ask("CONFIG", "SET", *REGION)
        with self.assertRaisesRegex(Refused, UNSAVED + "region-name, region-secret"):
            node.ask("REGION", "CREATE")
        node.ask("CONFIG", "REWRITE")
        node.ask("REGION", "CREATE")
        self.wipe(node)
        self.expect_no_keys_served(node, "is not a region yet")

    def test_no_node_serves_after_all_disks_are_lost_or_after_a_further_restart(self):
        region = Region("eu", [self.node(name) for name in "abc"])
        region.add_flags(*as_flags(REGION))
        region.start()
        wait_for(lambda: region.ask("REGION", "CREATE"), "it is a region")
        self.write(region.leader())
        self.wipe(*region.nodes)
        for _ in range(2):
            for node in region.nodes:
                self.expect_no_keys_served(node, "is not a region yet")
            for node in region.nodes:
                node.stop()
            region.start()

    def test_a_cluster_in_use_with_these_options_serves_when_it_is_empty(self):
        node = self.start_in_use("eu")
        node.save_options(*REGION)
        wait_for(lambda: "regions-in-use" in wal_tool("dump", self.root / node.name).stdout,
                 "the log says that it is in use")
        node.ask("FLUSHALL")
        node.stop()
        node.start()
        self.assertEqual(self.keys(node), 0)


class EarlyBackupOfRegion(LostDisks):
    RESTORED = "restored from a backup in which it is not a region yet"

    def restore(self, node):
        """Gives `node` a backup of a cluster that has keys and is no region."""
        original = self.start_in_use("original")
        original.ask("BACKUP", str(self.root / "backup"))
        original.stop()
        result = wal_tool("restore", "--from", self.root / "backup", "--to", self.root / node.name)
        self.assertEqual(result.returncode, 0, result.stdout)

    def changes_of_note(self, node):
        return wal_tool("dump", self.root / node.name).stdout.count("regions-early-backup")

    def start_restored(self, *flags):
        node = self.node("eu")
        self.restore(node)
        node.command += [*as_flags(REGION), *flags]
        node.start()
        return node

    def test_all_members_wait_for_region_create_also_after_a_restart(self):
        region = Region("eu", [self.node(name) for name in "abc"])
        region.add_flags(*as_flags(REGION))
        self.restore(region.nodes[0])
        region.start()
        wait_for(lambda: region.leader().info("quorum")["voters"] == "3", "all vote")
        for _ in range(2):
            for node in region.nodes:
                self.expect_no_keys_served(node, self.RESTORED)
            for node in region.nodes:
                node.stop()
            region.start()
        wait_for(lambda: region.ask("REGION", "CREATE"), "it is a region")
        for node in region.nodes:
            self.assertEqual(self.keys(node), 50)

    def test_it_serves_no_keys_with_region_join(self):
        node = self.start_restored("--region-join", address(self.node("us")))
        self.expect_no_keys_served(node, "only an empty cluster can join")

    def test_it_is_an_ordinary_cluster_once_it_has_run_without_the_secret(self):
        node = self.start_restored()
        self.expect_no_keys_served(node, self.RESTORED)
        wait_for(lambda: self.changes_of_note(node) > 0, "the log tells of the restore")
        node.ask("CONFIG", "SET", "region-secret", "")
        self.assertEqual(self.keys(node), 50)
        wait_for(lambda: self.changes_of_note(node) > 1, "the key is deleted")
        node.stop()
        node.start()
        self.assertEqual(self.keys(node), 50)


if __name__ == "__main__":
    unittest.main()
