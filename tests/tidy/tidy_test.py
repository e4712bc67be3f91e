#!/usr/bin/env python3
"""Plants violations in a small tree and expects tidy.py to find each, and nothing else."""

import os
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
import planted_bug
import rules
import source

TIDY = os.path.join(os.path.dirname(os.path.abspath(__file__)), "tidy.py")

CLEAN = {
    "base/check.h": "#pragma once\n",
    "storage/disk/types.h": '#pragma once\n\n#include "base/check.h"\n',
    "storage/log/wal.h": "#pragma once\n",
    "replication/replica.cc": '#include <map>\n\n#include "storage/disk/types.h"\n',
    "server/engine/node.h": "#pragma once\n",
    "server/shell/main.cc": '#include <uv.h>\n\n#include "server/engine/node.h"\n',
    "README.md": "[Log](docs/wal.md), [a site](https://example.org) and `docs/wal.md`.\n",
    "docs/wal.md": "Back to [the start](../README.md).\n",
    ".clang-format": "BasedOnStyle: Google\nColumnLimit: 100\n",
}


def function_of(lines):
    return "int f() {\n" + "  g();\n" * (lines - 2) + "}\n"


class Tidy(unittest.TestCase):
    def setUp(self):
        self.addCleanup(os.chdir, os.getcwd())

    def run_tidy(self, planted, names=tuple(rules.RULES)):
        """[(path, line, rule)] for the clean tree with `planted` on top."""
        with tempfile.TemporaryDirectory() as root:
            for path, text in {**CLEAN, **planted}.items():
                os.makedirs(os.path.dirname(os.path.join(root, path)), exist_ok=True)
                with open(os.path.join(root, path), "w", encoding="utf-8") as stream:
                    stream.write(text)
            os.chdir(root)
            files = source.read_tree(root)
            return [(v.path, v.line, name) for name in names for v in rules.RULES[name](files)]

    def expect_found(self, planted, path, line, rule):
        self.assertEqual(self.run_tidy(planted), [(path, line, rule)])

    def expect_clean(self, planted):
        self.assertEqual(self.run_tidy(planted), [])

    def test_a_clean_tree_has_no_violation(self):
        self.expect_clean({})

    def test_a_python_test_that_nothing_runs(self):
        test = {"tests/chaos/new_test.py": "import unittest\n"}
        self.expect_found(test, "tests/chaos/new_test.py", 1, "unlisted_tests")
        self.expect_clean({**test, "tests/chaos/CMakeLists.txt": "add_test(new_test.py)\n"})
        found = "tests/integration/shards/new_test.py"
        self.expect_clean({found: "import unittest\n\nunittest.main()\n"})
        self.expect_found({found: "import unittest\n"}, found, 1, "unlisted_tests")

    def test_the_exit_status_tells(self):
        for text, names, status in [
            ("int a;\n", [], 0),
            ("int  a;\n", [], 1),
            ("int  a;\n", ["names"], 0),
            ("int a;\n", ["no_such_rule"], 2),
            (None, [], 1),
        ]:
            with self.subTest(text=text, names=names), tempfile.TemporaryDirectory() as root:
                if text is not None:
                    os.mkdir(os.path.join(root, "base"))
                    with open(os.path.join(root, "base", "a.cc"), "w", encoding="utf-8") as stream:
                        stream.write(text)
                command = [sys.executable, TIDY, "--root", root, *names]
                run = subprocess.run(command, capture_output=True)
                self.assertEqual(run.returncode, status)

    def test_includes_follow_the_arrows(self):
        for path, header in [
            ("base/a.cc", "storage/disk/types.h"),
            ("resp/a.cc", "storage/disk/types.h"),
            ("storage/log/a.cc", "server/engine/node.h"),
            ("replication/a.cc", "storage/log/wal.h"),
            ("replication/a.cc", "server/engine/node.h"),
            ("tools/a.cc", "server/engine/node.h"),
            ("tests/unit/resp/a_test.cc", "storage/disk/types.h"),
        ]:
            with self.subTest(path=path, header=header):
                self.expect_found({path: f'#include "{header}"\n'}, path, 1, "layering")

    def test_the_node_does_not_see_the_shell(self):
        planted = {
            "server/shell/loop.h": "#pragma once\n",
            "server/engine/a.cc": '// a\n#include "server/shell/loop.h"\n',
        }
        self.expect_found(planted, "server/engine/a.cc", 2, "layering")

    def test_the_engine_does_not_see_the_cluster(self):
        planted = {
            "server/cluster/a.h": "#pragma once\n",
            "server/engine/gates.cc": '#include "server/cluster/a.h"\n',
            "server/cluster/route.cc": '#include "server/cluster/a.h"\n',
        }
        self.expect_found(planted, "server/engine/gates.cc", 1, "layering")

    def test_a_room_sees_only_the_rooms_before_it(self):
        for lower, upper in [
            ("server/engine/log/", "server/engine/keys/"),
            ("server/engine/persistence/", "server/engine/"),
            ("server/cluster/shipping/", "server/cluster/core/"),
        ]:
            with self.subTest(lower=lower):
                planted = {
                    lower + "a.h": "#pragma once\n",
                    upper + "b.h": f'#pragma once\n#include "{lower}a.h"\n',
                    lower + "c.cc": f'#include "{upper}b.h"\n',
                }
                self.expect_found(planted, lower + "c.cc", 1, "layering")

    def test_nothing_waits_for_a_version_that_every_serving_node_has(self):
        formats = {
            rules.VERSIONS: "#pragma once\ninline constexpr uint32_t kOldestRunningVersion = 16;\n",
            rules.OLD_FORMATS: "#pragma once\ninline constexpr uint32_t kMarkVersion = 13;\n",
            "storage/log/b.cc": f'#include "{rules.OLD_FORMATS}"\n',
            "server/shell/b.cc": "constexpr uint32_t kSince = 17;\n",
        }
        for text in ("constexpr uint32_t kSince = 16;\n", "bool old = status.version < 9;\n",
                     f'#include "{rules.OLD_FORMATS}"\n'):
            path = "server/shell/a.cc"
            self.expect_found({**formats, path: text}, path, 1, "version_gates")

    def test_a_new_room_needs_its_place(self):
        path = "server/engine/extra/a.cc"
        self.expect_found({path: "int a;\n"}, path, 1, "layering")

    def test_quoted_includes_are_paths_from_the_root(self):
        for line in ('#include "a"', '#include "storage/no.h"', "#include <storage/disk/types.h>"):
            with self.subTest(line=line):
                path = "storage/log/a.cc"
                self.expect_found({path: line + "\n"}, path, 1, "layering")

    def test_an_include_in_a_comment_is_none(self):
        self.expect_clean({"base/a.cc": '// #include "storage/disk/types.h"\n'})

    def test_a_new_folder_needs_arrows(self):
        self.expect_found({"extra/a.cc": "int a;\n"}, "extra/a.cc", 1, "layering")

    def test_packages_stay_in_their_folders(self):
        for path, header in [
            ("server/engine/a.cc", "<uv.h>"),
            ("storage/log/a.cc", "<toml++/toml.h>"),
            ("server/engine/a.cc", "<isa-l.h>"),
            ("resp/a.cc", '"absl/status/status.h"'),
            ("storage/log/a.cc", "<gtest/gtest.h>"),
            ("server/shell/a.cc", "<hiredis/hiredis.h>"),
        ]:
            with self.subTest(path=path, header=header):
                self.expect_found({path: f"#include {header}\n"}, path, 1, "packages")

    def test_only_one_source_of_a_tool_compiles_cli11(self):
        flags = "tools/client/server_flags.h"
        files = {flags: "#pragma once\n", "tools/ctl/a.cc": f'#include "{flags}"\n'}
        self.expect_found(files, "tools/ctl/a.cc", 1, "packages")

    def test_headers_banned_from_a_folder(self):
        for path, header in [
            ("replication/a.cc", "thread"),
            ("replication/a.cc", "chrono"),
            ("replication/a.cc", "random"),
            ("replication/a.cc", "iostream"),
            ("replication/a.h", "unordered_map"),
            ("replication/a.cc", "absl/container/flat_hash_map.h"),
            ("storage/log/a.cc", "chrono"),
            ("storage/log/a.cc", "time.h"),
            ("server/engine/a.cc", "chrono"),
            ("server/engine/a.cc", "sys/socket.h"),
            ("tools/a.cc", "cassert"),
        ]:
            with self.subTest(path=path, header=header):
                text = "#pragma once\n" if path.endswith(".h") else "\n"
                found = self.run_tidy({path: text + f"#include <{header}>\n"}, ["banned_headers"])
                self.assertEqual(found, [(path, 2, "banned_headers")])

    def test_the_posix_files_know_the_clock(self):
        self.expect_clean({"storage/disk/posix_file_system.cc": "#include <chrono>\n"})

    def test_code_banned_from_a_folder(self):
        for path, code in [
            ("base/a.cc", "void f() { assert(1); }"),
            ("storage/log/a.cc", "int a = rand();"),
            ("storage/log/a.cc", "void f() { throw 1; }"),
            ("replication/a.cc", "std::random_device seed;"),
            ("server/engine/a.cc", 'void f() { printf("x"); }'),
            ("server/engine/a.cc", "[[gnu::flatten]] void f() {}"),
            ("tests/unit/base/a_test.cc", "void f() { sleep(1); }"),
        ]:
            with self.subTest(path=path, code=code):
                self.expect_found({path: f"\n{code}\n"}, path, 2, "banned_code")
        self.expect_found({"base/a.cc": "#if 0\nint a;\n#endif\n"}, "base/a.cc", 1, "banned_code")

    def test_a_type_is_named_only_in_its_folders(self):
        code = "auto a = ValueType::kFilter;\n"
        self.expect_found({"storage/rdb/a.cc": code}, "storage/rdb/a.cc", 1, "value_types")
        self.expect_clean({"storage/types/filter/a.cc": code, "server/commands/bloom/a.cc": code})

    def test_words_in_comments_and_strings_are_not_code(self):
        self.expect_clean({"storage/log/a.cc": '// throw 1\nconst char* a = "throw 1; rand()";\n'})

    def test_a_file_may_have_any_length(self):
        self.expect_clean({"base/a.cc": "int a;\n" * 2000})

    def test_long_functions_are_found(self):
        most = rules.MAX_FUNCTION_LINES
        self.expect_clean({"base/a.cc": function_of(most)})
        self.expect_found({"base/a.cc": "\n" + function_of(most + 1)}, "base/a.cc", 2, "length")
        wide = "// " + "x" * 98 + "\n"
        found = self.run_tidy({"base/a.cc": wide}, ["length"])
        self.assertEqual(found, [("base/a.cc", 1, "length")])
        python = "def f():\n" + "    g()\n" * most
        self.expect_found({"scripts/a.py": python}, "scripts/a.py", 1, "length")

    def test_things_left_for_later_are_found(self):
        for word in ("TO" + "DO", "FIX" + "ME", "GTEST_" + "SKIP", "DIS" + "ABLED_LaterTest"):
            with self.subTest(word=word):
                self.expect_found({"base/a.cc": f"// {word}\n"}, "base/a.cc", 1, "markers")

    def test_skips_that_would_count_as_passed_are_found(self):
        for line in ("@unittest.skipIf(a, 'b')", "@skipUnless(a, 'b')", "@unittest.skip('b')",
                     "@skip('b')", "self.skipTest('b')", "raise unittest.SkipTest('b')",
                     "@unittest.expectedFailure"):
            with self.subTest(line=line):
                files = {"scripts/a.py": f"{line}\ndef f():\n    pass\n"}
                self.expect_found(files, "scripts/a.py", 1, "uncounted_skips")
        self.expect_clean({"scripts/a.py": "sys.exit(SKIPPED)  # isort: skip\n"})

    def test_paths_of_one_machine_are_found(self):
        self.expect_found({"scripts/a": "cd /home/someone\n"}, "scripts/a", 1, "machine_paths")
        self.expect_clean({"scripts/a": "cd ~/work/a $HOME/work/b example.org/home/\n"})

    def test_file_names_and_guards(self):
        self.expect_found({"base/a.cpp": "int a;\n"}, "base/a.cpp", 1, "names")
        self.expect_found({"base/CamelCase.cc": "int a;\n"}, "base/CamelCase.cc", 1, "names")
        self.expect_found({"base/a.h": "int a;\n"}, "base/a.h", 1, "names")

    def test_whitespace(self):
        self.expect_found({"scripts/a": "one \n"}, "scripts/a", 1, "whitespace")
        self.expect_found({"scripts/a": "one\ntwo"}, "scripts/a", 2, "whitespace")

    def test_documents_name_files_that_exist(self):
        self.expect_found({"README.md": "\n[x](docs/no.md)\n"}, "README.md", 2, "links")
        self.expect_found({"docs/wal.md": "![x](no.png)\n"}, "docs/wal.md", 1, "links")
        self.expect_found({"docs/wal.md": "[x](no.md)\n"}, "docs/wal.md", 1, "links")
        self.expect_found({"docs/wal.md": "Run `scripts/no`.\n"}, "docs/wal.md", 1, "links")

    def test_code_names_pages_that_exist(self):
        self.expect_clean({"base/a.cc": "int a;  // docs/wal.md, Frames\n"})
        self.expect_found({"base/a.cc": "int a;  // docs/no/wal.md\n"}, "base/a.cc", 1, "citations")

    def test_pages_for_users_do_not_link_to_the_internals(self):
        design, link = {"docs/internals/a.md": "[x](a.md)\n"}, "[x](internals/a.md)\n"
        self.expect_clean({**design, "docs/README.md": link})
        self.expect_found({**design, "docs/guide.md": link}, "docs/guide.md", 1, "links")

    def test_documents_link_to_headings_that_exist(self):
        self.expect_clean({"README.md": "[x](docs/a.md#a-log)\n", "docs/a.md": "## A `Log`\n"})
        self.expect_found({"README.md": "[x](docs/wal.md#no)\n"}, "README.md", 1, "anchors")
        self.expect_found({"README.md": "# A\n[x](#b)\n"}, "README.md", 2, "anchors")

    def test_warnings_and_errors_of_the_log_are_in_the_table(self):
        code = """void f() {
  log(LogLevel::kInfo, "nobody has to know this");
  host.log(LogLevel::kWarning,
           concat("disk ", name(), " is almost full, as it "
                  "was yesterday: ", reason));
}
"""
        table = "| line | level | |\n|---|---|---|\n| `disk … %s` | %s | make room |\n"
        path, rule = "server/engine/a.cc", "log_lines"
        for line, level, found in [
            ("is almost full, as it was yesterday: …", "warning", False),
            ("is almost full, as it …", "info, warning", False),
            ("is almost full, as it …", "error", True),
            ("is full", "warning", True),
        ]:
            with self.subTest(line=line, level=level):
                planted = {path: code, "docs/reference/log-messages.md": table % (line, level)}
                expected = [(path, 3, rule)] if found else []
                self.assertEqual(self.run_tidy(planted, [rule]), expected)

    def test_planted_bugs_apply_and_name_a_scenario(self):
        path, test = "tests/simulation/mutants/a.patch", "tests/simulation/a_test.cc"
        tree = {
            path: "Bug: b\nRule: r\nCaught by: scenario A.B\n\n--- a/base/a.cc\n+++ b/base/a.cc\n"
            "@@ -1,2 +1,2 @@\n int a;\n-int b;\n+int c;\n",
            "base/a.cc": "int moved;\nint a;\nint b;\n",
            test: "TEST(A, B) {}\n",
        }
        self.assertEqual(self.run_tidy(tree), [])
        self.expect_found({**tree, "base/a.cc": "int a;\nint d;\n"}, path, 7, "planted_bugs")
        self.expect_found({**tree, "base/a.cc": "uint a;\nint b;\n"}, path, 7, "planted_bugs")
        self.expect_found({**tree, test: "TEST(A, C) {}\n"}, path, 1, "planted_bugs")
        self.expect_found({**tree, path: tree[path].replace("Rule", "")}, path, 1, "planted_bugs")

    def test_an_exemption_from_the_linters_names_a_file(self):
        path = source.LINT_EXEMPT
        self.expect_clean({path: "# why\n\nbase/check.h\n"})
        self.expect_found({path: "base/check.h\nbase/moved.h\n"}, path, 2, "lint_exemptions")

    def test_shell_scripts_parse(self):
        self.expect_found({"scripts/a": "#!/bin/sh\nif true\n"}, "scripts/a", 1, "shell_syntax")

    def test_formatting(self):
        self.expect_found({"base/a.cc": "int a;\nint  b;\n"}, "base/a.cc", 2, "formatting")


class Planting(unittest.TestCase):
    def plant(self, hunks, texts):
        return planted_bug.PlantedBug("a.patch", hunks).plant(planted_bug.Product(texts))

    def test_a_bug_follows_its_code_to_another_file_and_indentation(self):
        hunk = "--- a/base/a.cc\n+++ b/base/a.cc\n@@ -1,2 +1,2 @@\n f();\n-g();\n+h();\n"
        texts = {"base/a.cc": "f();\n", "server/b.cc": "{\n  f();\n  g();\n}\n"}
        self.assertEqual(self.plant(hunk, texts), {"server/b.cc": "{\nf();\nh();\n}\n"})

    def test_several_hunks_change_one_file(self):
        hunks = "@@\n-a\n@@\n c\n+d\n"
        self.assertEqual(self.plant(hunks, {"base/a.cc": "a\nb\nc\n"}), {"base/a.cc": "b\nc\nd\n"})

    def test_a_name_chooses_among_files_and_tests_do_not_count(self):
        texts = {"base/a.cc": "x\n", "base/b.cc": "x\n", "tests/b.cc": "x\n"}
        self.assertEqual(self.plant("@@ b.cc\n-x\n+y\n", texts), {"base/b.cc": "y\n"})

    def test_a_bug_without_one_clear_place_is_refused(self):
        for hunks, texts in [
            ("@@\n-x\n", {"base/a.cc": "x\n", "base/b.cc": "x\n"}),
            ("@@ a.cc\n-x\n", {"base/a.cc": "x\nx\n"}),
            ("@@\n-x\n y\n@@\n-y\n", {"base/a.cc": "x\ny\n"}),
            ("@@\n x\n", {"base/a.cc": "x\n"}),
            ("no hunk\n", {"base/a.cc": "x\n"}),
        ]:
            with self.subTest(hunks=hunks), self.assertRaises(planted_bug.Misfit):
                self.plant(hunks, texts)


class Functions(unittest.TestCase):
    def names(self, text):
        with tempfile.TemporaryDirectory() as root:
            with open(os.path.join(root, "a.cc"), "w", encoding="utf-8") as stream:
                stream.write(text)
            return list(source.functions(source.File(root, "a.cc")))

    def test_free_functions_and_tests(self):
        text = "namespace a {\nint f(int b = 3) {\n  if (b) {\n  }\n}\n}\n\nTEST(A, B) {\n  f();\n}"
        self.assertEqual(self.names(text), [(2, "f", 4), (8, "TEST", 3)])

    def test_members_constructors_and_operators(self):
        text = (
            "class X : public Y<int> {\n public:\n  X(int a) : a_{a}, b_(1) {\n    f();\n  }\n"
            "  int get() const { return a_; }\n  X& operator=(const X&) {\n  }\n"
            " private:\n  int a_{0};\n};\n"
        )
        self.assertEqual(self.names(text), [(3, "X", 3), (6, "get", 1), (7, "operator=", 2)])

    def test_tables_are_not_functions(self):
        text = "constexpr int a[] = {\n  1,\n};\nconst auto b = make({\n  1});\nint c() {\n}\n"
        self.assertEqual(self.names(text), [(6, "c", 2)])

    def test_braces_in_literals_comments_and_macros_do_not_count(self):
        text = (
            "#define OPEN \\\n  {\n// {\n"
            "int f() {\n  a('{', \"{\", R\"(}})\");\n  1'000;\n}\nint g() {\n}\n"
        )
        self.assertEqual(self.names(text), [(4, "f", 4), (8, "g", 2)])

    def test_a_struct_as_result_is_not_a_scope(self):
        self.assertEqual(self.names("struct stat f(int a) {\n  g();\n}\n"), [(1, "f", 3)])


if __name__ == "__main__":
    unittest.main()
