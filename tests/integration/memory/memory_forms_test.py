"""No command takes a node past memory-limit. Runs the forms of memory_forms.py on a cluster that
is nearly full, and prints a line for each run. KVORUM_SERVER names the program.

  KVORUM_FORMS=lrem,xgroup memory_forms_test.py Lists Streams

KVORUM_FORMS selects commands, KVORUM_DATA_SETS data sets, and KVORUM_MODES some of MODES. A run
that changes the data costs a restart, so such a form uses the leader and a follower in turn. With
KVORUM_ALL_ROUTES=1, it uses both in each mode.
"""

import contextlib
import os
import re
import select
import shutil
import socket
import sys
import unittest
from pathlib import Path

from integration.memory import memory_forms
from integration.memory.memory_form_language import (FIRST_I, FIRST_INDEX, REQUEST_BYTES, encode,
                                                     repetition)
from integration.memory.memory_limit_test import LIMIT_MB, SANITIZED, SKIPPED, peak_mb
from integration.migration_fixture import (MigrationTest, Refused, ServerFailure, encode_command,
                                           wait_for)

MAXMEMORY_MB = 70
FILLED_MB = 65  # below maxmemory, or Redis's rule would refuse most writes before they begin
MODES = ("alone", "repeated", "multi", "script")
SILENCE_S = 120  # only ends a test that hangs
LUA_WORDS = 7000  # unpack() takes fewer than 8000
END = b"the-last-reply"
ERROR = re.compile(rb"\r\n-([A-Z]{3,} [ -~]*)(?=\r\n)")
REFUSAL = re.compile(r"\bOOM |max-(reply|record|bulk)-bytes|maxmemory-clients|script-memory-limit")
ABORTED = "EXECABORT Transaction discarded because of previous errors"
DISCONNECTED = "disconnected by maxmemory-clients"

FILL = """
local first, count, pad = ARGV[1] + 0, ARGV[2] + 0, ARGV[3]
local function each(add)
  for number = first, first + count - 1 do add(number .. pad, number) end
end
local function in_batches(command, key, words_of)
  local words = {}
  each(function(element, number)
    for _, word in ipairs({words_of(element, number)}) do words[#words + 1] = word end
    if number %% 500 == 499 then redis.call(command, key, unpack(words)) words = {} end
  end)
end
%s
""".encode()

LOOP = b"""
local words, marked = {}, {}
for at = 2, #ARGV do
  words[at - 1] = ARGV[at]
  if ARGV[at]:find('{i}', 1, true) or ARGV[at]:find('{index}', 1, true) then
    marked[#marked + 1] = at
  end
end
for number = 0, ARGV[1] - 1 do
  local values = {i = %d + number, index = %d + number}
  for _, at in ipairs(marked) do words[at - 1] = ARGV[at]:gsub('{(%%l+)}', values) end
  redis.call(unpack(words))
end
""" % (FIRST_I, FIRST_INDEX)


def is_selected(variable, *names):
    chosen = os.environ.get(variable, "").lower().replace(",", " ").split()
    return not chosen or any(name in chosen for name in names)


def command_table(node):
    """The flags of each command and subcommand."""
    rows = node.ask("COMMAND", "INFO", *node.ask("COMMAND", "LIST"))
    return {row[0].decode(): {flag.decode() for flag in row[2]} for row in rows
            if not row[9] or row[1] == -1}  # without those that need a subcommand


def name_of(form, table):
    words = form.parts[0].lower().split()
    return form.name or ("|".join(words[:2]) if "|".join(words[:2]) in table else words[0])


def has_last_reply(received):
    return received.endswith((END + b"\r\n", END + b'"\r\n'))  # the latter after MONITOR


def has_whole_copy(received):
    """After SYNC, a length comes first, and no further replies."""
    header = re.search(rb"\$(\d+)\r\n", received[:10_000])
    return (len(received) >= header.end() + int(header[1]) if header
            else ERROR.search(received[:10_000]))


def exchange(connection, request, is_complete=has_last_reply):
    """Returns the replies after a line break, or None if the server has closed the connection.
    They are not parsed: that would take minutes for millions of elements."""
    unsent = memoryview(request + encode_command([b"PING", END]) * (is_complete is has_last_reply))
    received = bytearray(b"\r\n")
    with contextlib.suppress(ConnectionError):
        while not is_complete(received):
            readable, writable, _ = select.select([connection], [connection] if unsent else [], [],
                                                  SILENCE_S)
            assert readable or writable, f"no reply after {bytes(received[-200:])}"
            if readable:
                if not (piece := connection.recv(1 << 20)):
                    break
                received += piece
            else:
                unsent = unsent[connection.send(unsent):]
        else:
            return received
    # A request that is too long gets an error before the connection is closed.
    return received if REFUSAL.search(received[-300:].decode("latin-1")) else None


def connect(node):
    connection = socket.create_connection(("127.0.0.1", node.port))
    connection.setblocking(False)
    return connection


def errors_in(replies):
    return [error.decode() for error in ERROR.findall(replies)]


def unexpected(errors, tolerates):
    return [error for error in dict.fromkeys(errors)
            if not (REFUSAL.search(error) or error.startswith(ABORTED)
                    or tolerates and re.search(tolerates, error))]


class Coverage(MigrationTest):
    def test_every_command_has_a_form_or_a_reason(self):
        table = command_table(self.node())
        with_form = {name_of(form, table) for group in memory_forms.GROUPS.values()
                     for data_set in group for form in data_set.forms}
        with_reason = {name for names in memory_forms.WITHOUT_FORM.values() for name in names}
        self.assertEqual(table.keys() - with_form - with_reason, set(),
                         "add their most expensive forms to memory_forms.py")
        self.assertEqual((with_form | with_reason) - table.keys(), set(), "there are none such")
        self.assertEqual(with_form & with_reason, set())


class FormsTest(MigrationTest):
    """The name of a subclass is that of a group of data sets."""

    TIMEOUT_SECONDS = 3600

    def run_group(self):
        self.target = self.node("--fsync", "never")
        self.table = command_table(self.target)
        self.members = self.world.add_cluster("full", 3)
        self.members.add_flags(
            "--memory-limit", f"{LIMIT_MB}mb", "--maxmemory", f"{MAXMEMORY_MB}mb", "--fsync",
            "never", "--segment-size", "4mb", "--enable-debug-command", "yes",
            "--write-timeout-ms", "60000", "--election-timeout-ms", "160")
        self.nodes = self.members.nodes
        self.failures = []
        for self.data_set in memory_forms.GROUPS[type(self).__name__]:
            forms = [form for form in self.data_set.forms if self.is_wanted(form)]
            if forms:
                self.fill()
            for number, form in enumerate(forms):
                try:
                    self.run_form(form, follower_first=number % 2 == 1)
                except (AssertionError, OSError, Refused, ServerFailure) as error:
                    self.report(form, "interrupted", [0], [repr(error)[:300]], "")
                    print(self.world.log_tails())
                    self.start_from(saved=True)  # the other forms are still worth running
        if self.failures:
            self.fail("\n" + "\n".join(self.failures))

    def is_wanted(self, form):
        name = name_of(form, self.table)
        return (is_selected("KVORUM_DATA_SETS", self.data_set.name)
                and is_selected("KVORUM_FORMS", name, name.split("|")[0]))

    # The data set

    def start_from(self, saved):
        """New processes, so that no form pays for what an earlier one has left in the heap."""
        for node in self.nodes:
            node.kill()
        for node in self.nodes:
            shutil.rmtree(self.directory / node.name, ignore_errors=True)
            if saved:
                shutil.copytree(self.directory / f"{node.name}.saved", self.directory / node.name)
        self.members.start()
        self.set_election_timeout(10_000)  # short for a quick start, but a busy machine needs more
        self.leader = self.members.leader()
        wait_for(lambda: self.leader.info("quorum")["voters"] == "3", "all nodes vote")
        self.followers = [node for node in self.nodes if node is not self.leader]
        self.is_fresh = True
        self.settled_digest()
        for node in self.nodes:  # an index counts as data, but is built after the start
            for index in node.ask("FT._LIST"):
                node.ask("FT.SEARCH", index, "*", "LIMIT", 0, 0)  # waits for it

    def set_election_timeout(self, milliseconds):
        wait_for(lambda: self.members.leader().ask("CONFIG", "SET", "election-timeout-ms",
                                                   milliseconds), "there is a leader")

    def data_mb(self):
        return int(self.leader.info("memory")["used_memory_dataset"]) / 2**20

    def fill(self, filled_mb=FILLED_MB):
        self.start_from(saved=False)
        for parts in self.data_set.setup:
            with connect(self.leader) as connection:
                self.prepare(connection, parts)
        count = 500 if self.data_set.pad else 10_000
        first = FIRST_INDEX
        while self.data_mb() < filled_mb - 1:  # again, if it takes less room after a restart
            while self.data_mb() < filled_mb:
                self.leader.ask("EVAL", FILL % self.data_set.add.encode(), 0, first, count,
                                self.data_set.pad)
                first += count
            self.save()
            self.start_from(saved=True)
        if self.data_mb() >= MAXMEMORY_MB - 1:  # it grew in a large step, or at the restart
            self.assertGreater(filled_mb, MAXMEMORY_MB * 3 / 4, self.data_set.name)
            self.fill(filled_mb - 6)

    def save(self):
        self.set_election_timeout(160)
        self.settled_digest()
        for node in self.nodes:
            wait_for(lambda: node.ask("BGREWRITEAOF"), "a snapshot begins")
        for node in self.nodes:
            wait_for(lambda: node.info("persistence")["aof_rewrite_in_progress"] == "0",
                     "the snapshot replaces the log")
        for node in self.nodes:
            node.stop()
            saved = self.directory / f"{node.name}.saved"
            shutil.rmtree(saved, ignore_errors=True)
            (self.directory / node.name).rename(saved)

    def fill_to_maxmemory(self):
        with self.assertRaisesRegex(Refused, "OOM"):
            for number in range(1000):
                self.leader.ask("SETRANGE", f"ballast{number}", 250_000, "v")

    def settled_digest(self):
        """Waits until all nodes have applied the same log."""
        def agreed():
            infos = [node.info("quorum") for node in self.nodes]
            positions = {info[name] for info in infos for name in ("last_lsn", "applied_lsn")}
            digests = {info["digest"] for info in infos}
            return len(positions) == len(digests) == 1 and digests.pop()

        return wait_for(agreed, "all nodes have the same data")

    # One form

    def modes_of(self, form):
        flags = self.table[name_of(form, self.table)]
        barred = {"multi": flags & {"no_multi"}, "script": flags & {"no_multi", "noscript"}}
        return [mode for mode in form.modes or MODES
                if not barred.get(mode) and is_selected("KVORUM_MODES", mode)]

    def run_form(self, form, follower_first):
        for mode in self.modes_of(form):
            for through_follower in (follower_first, not follower_first):
                if not self.run_once(form, mode, through_follower):
                    self.restart_and_restore(form, mode)
                    if not os.environ.get("KVORUM_ALL_ROUTES"):
                        follower_first = not through_follower
                        break
        if not self.is_fresh:
            self.restart_and_restore(form, "all modes")

    def run_once(self, form, mode, through_follower):
        """Returns whether the nodes are fit for another run."""
        if form.removes:
            self.fill_to_maxmemory()
        for node in self.nodes:
            Path(f"/proc/{node.process.pid}/clear_refs").write_text("5")  # resets the peak
        evicted = self.evicted_clients()
        with contextlib.ExitStack() as stack:
            for parts in form.others:
                for node in self.nodes:
                    self.prepare(stack.enter_context(connect(node)), parts)
            connection = stack.enter_context(
                connect(self.followers[0] if through_follower else self.leader))
            for parts in form.before:
                self.prepare(connection, parts, form.tolerates)
            digest = self.settled_digest()
            errors, is_refused = self.send(connection, form, mode)
            is_changed = self.settled_digest() != digest
        peaks = [peak_mb(node) for node in (self.leader, *self.followers)]

        faults = self.judge(form, errors, is_refused, is_changed)
        if errors == [DISCONNECTED] and self.evicted_clients() == evicted:
            faults.append("disconnected without an eviction")
        self.report(form, f"{mode} at {'a follower' if through_follower else 'the leader'}",
                    peaks, faults, errors[0][:150] if errors else "done")
        leaves_traces = is_changed or form.lingers or form.removes
        self.is_fresh = self.is_fresh and not leaves_traces
        return max(peaks) < LIMIT_MB and (
            not leaves_traces or form.steady and self.data_mb() < MAXMEMORY_MB - 1)

    @staticmethod
    def judge(form, errors, is_refused, is_changed):
        faults = [f"unexpected: {error[:150]}" for error in unexpected(errors, form.tolerates)[:1]]
        if is_refused and is_changed:
            faults.append("refused, but the data has changed")
        if form.removes and any(map(REFUSAL.search, errors)):
            faults.append("a removal was refused")
        elif form.removes and not is_changed:
            faults.append("nothing was removed")
        return faults

    def restart_and_restore(self, form, mode):
        """All nodes have the same log, so one of them shows what replaying it takes."""
        node = self.followers[1]
        node.kill()
        node.start()
        self.settled_digest()
        self.report(form, f"restart after {mode}", [peak_mb(node)], [], "done")
        self.start_from(saved=True)

    def report(self, form, run, peaks, faults, outcome):
        if max(peaks) >= LIMIT_MB:
            faults = ["above memory-limit", *faults]
        line = " | ".join([self.data_set.name, str(form)[:110], run,
                           "/".join(f"{peak:.0f}" for peak in peaks) + " MiB", outcome, *faults])
        print("FAIL" if faults else "ok  ", line, flush=True)
        if faults:
            self.failures.append(line)

    def evicted_clients(self):
        return sum(int(node.info("stats")["evicted_clients"]) for node in self.nodes)

    # Requests

    def encode(self, parts, **limits):
        marks = {"{pad}": self.data_set.pad, "{target}": str(self.target.port),
                 "{dir}": str(self.directory / "scratch")}
        return encode(parts, marks, self.leader.ask, **limits)

    def prepare(self, connection, parts, tolerates=""):
        replies = exchange(connection, self.encode(parts)) or b""
        self.assertEqual(unexpected(errors_in(replies), tolerates), [])

    def request_of(self, form, mode):
        """Returns also the number of times that the command is in it."""
        if mode == "script":
            return self.encode(("EVAL", LOOP, f"0 {form.loops}", *form.parts), shares=6,
                               most_words=LUA_WORDS), 1
        if mode != "multi":
            request, times = self.encode(form.parts), 1 if mode == "alone" else form.times
            return b"".join(repetition(request, number) for number in range(times)), times
        # A transaction that is too long is refused before it runs.
        request = self.encode(form.parts, shares=form.times)
        times = min(form.times, max(2, REQUEST_BYTES * 11 // 10 // len(request)))
        return b"".join([encode_command([b"MULTI"]),
                         *(repetition(request, number) for number in range(times)),
                         encode_command([b"EXEC"])]), times

    def send(self, connection, form, mode):
        """Returns the errors, and whether the whole request was refused."""
        shutil.rmtree(self.directory / "scratch", ignore_errors=True)
        (self.directory / "scratch").mkdir()
        request, times = self.request_of(form, mode)
        is_copy = name_of(form, self.table) in ("sync", "psync")
        replies = exchange(connection, request, has_whole_copy if is_copy else has_last_reply)
        if replies is None:
            return [DISCONNECTED], False
        errors = errors_in(replies)
        if mode == "multi":
            lines = replies[:1 << 22].split(b"\r\n", times + 3)
            has_failed = len(lines) > times + 2 and lines[times + 2].startswith(b"-")
        else:
            has_failed = len(errors) == times and replies.startswith(b"\r\n-")
        return errors, has_failed and any(map(REFUSAL.search, errors))


def test_class(name):
    return type(name, (FormsTest,), {"test_no_form_passes_the_limit": FormsTest.run_group})


globals().update({name: test_class(name) for name in memory_forms.GROUPS})

if __name__ == "__main__":
    if SANITIZED and sys.argv[1:] != ["Coverage"]:
        print("a sanitizer takes more memory than the data")
        sys.exit(SKIPPED)
    unittest.main()
