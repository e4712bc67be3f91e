"""install_test.py BUILD RELEASE: `cmake --install`, and how a build finds its commit."""

import re
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
from common import SOURCE, git, run  # noqa: E402

BUILD, RELEASE = Path(sys.argv.pop(1)).resolve(), sys.argv.pop(1)


class InDirectory(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="kvorum-install-")
        self.addCleanup(directory.cleanup)
        self.top = Path(directory.name).resolve()


class InstallTest(InDirectory):
    def install(self, prefix, destdir=""):
        run("env", f"DESTDIR={destdir}", "cmake", "--install", BUILD, "--prefix", prefix,
            cwd=self.top)

    def unit_command(self, prefix):
        unit = (prefix / "lib/systemd/system/kvorum.service").read_text()
        return shlex.split(re.search("^ExecStart=(.*)", unit, re.MULTILINE)[1])

    def test_the_units_command_starts_the_server_below_any_prefix(self):
        self.install("my prefix")
        prefix = self.top / "my prefix"
        with socket.socket(socket.AF_UNIX) as client:
            flags = ["--data-dir", "data", "--log-file", "", "--port", "0", "--unix-socket", "sock"]
            with subprocess.Popen(self.unit_command(prefix) + flags, cwd=self.top, text=True,
                                  stdout=subprocess.PIPE) as server:
                try:
                    self.assertTrue(any("Ready to accept" in line for line in server.stdout))
                    client.connect(str(self.top / "sock"))
                    client.sendall(b"PING\r\n")
                    self.assertEqual(client.recv(100), b"+PONG\r\n")
                finally:
                    server.terminate()

    def test_destdir_holds_everything_and_an_edited_file_stays(self):
        self.install("/usr/local", self.top)
        self.assertEqual(self.unit_command(self.top / "usr/local")[:3],
                         ["/usr/local/bin/kvorum-server", "--config", "/etc/kvorum/kvorum.toml"])
        self.assertTrue((self.top / "etc/logrotate.d/kvorum").exists())
        configuration = self.top / "etc/kvorum/kvorum.toml"
        self.assertEqual(configuration.stat().st_mode & 0o777, 0o640)
        configuration.write_text("edited")
        self.install("/usr/local", self.top)
        self.assertEqual(configuration.read_text(), "edited")

    def test_the_programs_need_no_library_from_the_compilers_folder(self):
        self.install(self.top)
        for program in (self.top / "bin").iterdir():
            # Without its cache, the loader knows only the folders of a plain Debian.
            found = run("env", "-u", "LD_LIBRARY_PATH", "LD_TRACE_LOADED_OBJECTS=1",
                        "ld.so", "--inhibit-cache", program)
            self.assertIn("libgcc_s", found)
            for line in found.splitlines():
                self.assertTrue("not found" not in line or "san.so" in line, line)

    def test_every_example_in_the_configuration_is_valid(self):
        self.install(self.top)
        path = self.top / "etc/kvorum/kvorum.toml"
        path.write_text(re.sub(r"^#(?=\S)", "", path.read_text(), flags=re.MULTILINE))
        # Flags are read after the whole file, and this one ends the start.
        error = run(*self.unit_command(self.top), "--port", "many", check=False)
        self.assertRegex(error, "^kvorum-server: --port")

    def test_manual_pages_have_all_of_the_help(self):
        self.install(self.top)
        for program, left_out in (("kvorum-server", r"^.*\n\nusage:"), ("kvorum-wal", "^usage:"),
                                  ("kvorum-compare", "^usage:"), ("kvorum-ctl", "^usage:")):
            page = (self.top / f"share/man/man1/{program}.1").read_text()
            self.assertNotRegex(page, r"@\w+@|\n\n|\n  (?! )")
            page = re.sub(r"\\f[BR]|\\[&:]|^\.(TP|PP|SS)", "", page, flags=re.MULTILINE)
            page = " ".join(page.replace("\\-", "-").replace("\\e", "\\").split())
            text = re.sub(f"{left_out}|exit status:", "", run(self.top / "bin" / program, "--help"))
            for line in text.splitlines():
                self.assertIn(" ".join(line.split()), page)

    def test_both_programs_name_the_release_and_the_commit(self):
        commit = re.search('commit "(.*)"', (BUILD / "commit/commit.cmake").read_text())[1]
        self.assertRegex(run(BUILD / "kvorum-server", "--version"),
                         rf"^kvorum-server {RELEASE} \(speaks the .* [\d.]+\) commit {commit}$")
        self.assertEqual(run(BUILD / "kvorum-wal", "--version"),
                         f"kvorum-wal {RELEASE} commit {commit}")


class CommitTest(InDirectory):
    def setUp(self):
        super().setUp()
        self.checkout = self.top / "checkout"
        (self.checkout / "cmake").mkdir(parents=True)
        shutil.copy(SOURCE / ".gitattributes", self.checkout)
        # Not copied: these tests may be running in an archive, where it is filled in.
        (self.checkout / "cmake/archived-commit.txt").write_text("$Format:%H %ct$\n")
        git(self.checkout, "init")
        git(self.checkout, "add", "--all")
        self.commit = self.make_commit(self.checkout)

    def make_commit(self, directory, when="2026-01-02T03:04:05Z"):
        git(directory, "commit", "--allow-empty", "-m", directory.name, when=when)
        return git(directory, "rev-parse", "HEAD")[:12]

    def commit_found(self, source):
        run("cmake", f"-DSOURCE={source}", "-DRELEASE=1.2.3", f"-DOUTPUT={self.top}/out", "-P",
            SOURCE / "cmake/WriteCommit.cmake")
        return re.search('commit.* "(.*)"', (self.top / "out/commit.cc").read_text())[1]

    def package_version(self, source):
        self.commit_found(source)
        script = self.top / "version.cmake"
        script.write_text(f'include("{SOURCE}/packaging/debian/package.cmake")\n'
                          "message(${CPACK_DEBIAN_PACKAGE_VERSION})\n")
        return run("cmake", f"-DCPACK_KVORUM_COMMIT_RECORD={self.top}/out/commit.cmake",
                   "-DCPACK_PACKAGE_VERSION=1.2.3", "-Dshlibdeps=unused", "-P", script)

    def test_a_clone_a_worktree_and_an_archive_give_the_same_version(self):
        git(self.top, "clone", "--depth=1", self.checkout.as_uri(), "clone")
        git(self.checkout, "worktree", "add", "../worktree")
        git(self.checkout, "archive", "--prefix=archive/", "--output=../archive.tar", "HEAD")
        run("tar", "--extract", "--file", "archive.tar", cwd=self.top)
        git(self.top / "archive", "init")  # as somebody who keeps it in a repository of their own
        self.make_commit(self.top / "archive")
        for source in ("checkout", "clone", "worktree", "archive"):
            self.assertEqual(self.package_version(self.top / source),
                             f"1.2.3+20260102030405.{self.commit}", source)

    def test_a_copy_inside_another_repository_does_not_take_its_commit(self):
        shutil.copytree(self.checkout / "cmake", self.checkout / "copy/cmake")
        self.assertEqual(self.commit_found(self.checkout / "copy"), "unknown")
        self.assertRegex(self.package_version(self.checkout / "copy"), r"^1.2.3\+\d{14}.unknown$")

    def test_the_file_is_written_again_only_for_another_commit_or_a_change(self):
        self.commit_found(self.checkout)
        written = (self.top / "out/commit.cc").stat().st_mtime_ns
        self.commit_found(self.checkout)
        self.assertEqual((self.top / "out/commit.cc").stat().st_mtime_ns, written)
        later = self.make_commit(self.checkout, when="2026-01-02T01:00:00-05:00")
        self.assertEqual(self.package_version(self.checkout), f"1.2.3+20260102060000.{later}")
        (self.checkout / ".gitattributes").write_text("")
        self.assertEqual(self.commit_found(self.checkout), f"{later}-modified")


if __name__ == "__main__":
    unittest.main()
