"""Keys are deleted by mistake, and recovered from the archive."""

import re
import time

from fixture import ManualTest, of_page, wait_to_see


class Recovering(ManualTest):
    @of_page("operate/recovering.md")
    def test_recovering(self, page):
        node = self.machine(1)
        node.run(f"RCLONE_CONFIG_S3_TYPE=alias RCLONE_CONFIG_S3_REMOTE={node.path('.')}")
        self.serve(node, "kvorum-server --archive s3:my-bucket/shop --archive-interval 1")
        node.run("redis-cli mset user:1 ann user:2 bob cart:1 tea")
        wait_to_see(node, "redis-cli info archive", "archive_state:current")
        begun_ms = time.time_ns() // 10**6
        node.run("redis-cli del user:1 user:2; redis-cli flushall; redis-cli set user:2 eve")
        wait_to_see(node, "kvorum-wal dump s3:my-bucket/shop", '"eve"')

        def play(fragment, old, new):
            # Through a pipe, as a terminal would get a progress bar too.
            example = re.sub(old, new, page[fragment]).replace("\n", " 2>&1 | cat\n", 1)
            return self.play(node, example, any_numbers=True)

        found = play("kvorum-wal dump", r"--since \S+", f"--since {begun_ms}")
        play("kvorum-wal stats", r"--since \S+", f"--since {begun_ms}")
        lsn = re.search(r"lsn (\d+) \S+ delete", found)[1]
        for fragment in ("--dry-run", "\ncreated db"):
            play(fragment, "--before 812", f"--before {lsn}")
        self.assertEqual(node.run("redis-cli --raw mget user:1 user:2 cart:1").split(),
                         ["ann", "eve"])
