#include "server/shell/config/command_line.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <string>
#include <vector>

#include "base/text.h"
#include "server/shell/config/help.h"

namespace kvorum::server {
namespace {

absl::StatusOr<CommandLine> read(std::vector<std::string_view> arguments, OptionTable& options) {
  return read_command_line(arguments, options, SystemConfigFiles());
}

std::string error_of(std::vector<std::string_view> arguments) {
  OptionTable options;
  return std::string(base::view(read(std::move(arguments), options).status().message()));
}

TEST(CommandLineTest, BothFormsOfAFlagWork) {
  OptionTable options;
  ASSERT_TRUE(read({"--port", "7000", "--fsync=never"}, options).ok());
  EXPECT_EQ(options.values().port, 7000);
  EXPECT_EQ(options.values().fsync, storage::FsyncPolicy::kNever);
}

TEST(CommandLineTest, FlagsWinOverTheFileWhereverTheyStand) {
  const std::string path = testing::TempDir() + "/flags.toml";
  std::ofstream(path) << "[node]\nport = 1\nmaxclients = 5\n";
  OptionTable options;
  const auto command_line = read({"--port", "7000", "--config", path}, options);
  ASSERT_TRUE(command_line.ok());
  EXPECT_EQ(command_line->config_file, path);
  EXPECT_EQ(options.values().port, 7000);
  EXPECT_EQ(options.values().maxclients, 5);
  std::remove(path.c_str());
}

TEST(CommandLineTest, TheEnvironmentSetsTheClientScopeUnlessAFlagDoes) {
  OptionTable from_variable, from_flag;
  ::setenv("KVORUM_CLIENT_SCOPE", "node", 1);
  EXPECT_TRUE(read({}, from_variable).ok());
  EXPECT_TRUE(read({"--client-scope", "cluster"}, from_flag).ok());
  ::setenv("KVORUM_CLIENT_SCOPE", "all", 1);
  EXPECT_TRUE(error_of({}).starts_with("KVORUM_CLIENT_SCOPE: "));
  ::unsetenv("KVORUM_CLIENT_SCOPE");
  EXPECT_EQ(from_variable.values().client_scope, "node");
  EXPECT_EQ(from_flag.values().client_scope, "cluster");
}

TEST(CommandLineTest, NoFileIsLeftOutSilently) {
  EXPECT_EQ(error_of({"--config", "a.toml", "--config", "b.toml"}),
            "two configuration files are given, a.toml and b.toml: give only one");
  EXPECT_EQ(error_of({"--config", ""}), "--config needs the name of a file");
  EXPECT_EQ(error_of({"--config="}), "--config needs the name of a file");
  EXPECT_EQ(error_of({"a.conf", "--config", "b.toml"}),
            "two configuration files are given, a.conf and b.toml: give only one");
  EXPECT_EQ(error_of({""}), "the first argument is empty: it would name the configuration file");
  EXPECT_TRUE(error_of({"a.conf", "b.conf"}).starts_with("unexpected argument 'b.conf'"));
  EXPECT_EQ(error_of({"--hz", "10", "a.conf"}), "--hz: it takes one value");
}

TEST(CommandLineTest, AFlagWithoutItsValueDoesNotSwallowTheNext) {
  EXPECT_EQ(error_of({"--log-file", "--config=a.toml"}), "--log-file needs a value");
  EXPECT_EQ(error_of({"--mptcp", "--requirepass", "secret"}), "--mptcp needs a value");
  OptionTable options;
  ASSERT_TRUE(read({"--requirepass", "--port"}, options).ok());
  EXPECT_EQ(options.values().requirepass, "--port");
  ASSERT_TRUE(read({"--requirepass", "-"}, options).ok());
  EXPECT_EQ(options.values().requirepass, "-");
}

TEST(CommandLineTest, NoFlagThatProtectsAccessIsTakenForAValue) {
  EXPECT_EQ(error_of({"--masterauth", "--aclfile=/x"}), "--masterauth needs a value");
  EXPECT_EQ(error_of({"--pidfile", "--tls-port=6380"}), "--pidfile needs a value");
  EXPECT_EQ(error_of({"--pidfile", "--masterauth=pw"}), "--pidfile needs a value");
  for (const char* next : {"--requirepass=pw", "--RequirePass pw", "--requirepass\tpw",
                           "--aclfile=/x", "--config=a.toml"}) {
    EXPECT_EQ(error_of({"--cluster-secret", next}), "--cluster-secret needs a value") << next;
  }
  EXPECT_EQ(error_of({"--cluster-secret", "--requirepass", "pw"}),
            "--cluster-secret: it takes one value");
  EXPECT_EQ(error_of({"--bind", "127.0.0.1", "-requirepass=pw"}),
            "--bind: an address cannot contain '='; a flag begins with two dashes");
}

TEST(CommandLineTest, APasswordMayLookLikeAFlag) {
  OptionTable options;
  ASSERT_TRUE(read({"--requirepass=--port=1"}, options).ok());
  EXPECT_EQ(options.values().requirepass, "--port=1");
  ASSERT_TRUE(read({"--requirepass", "--x7Qz=="}, options).ok());
  EXPECT_EQ(options.values().requirepass, "--x7Qz==");
}

TEST(CommandLineTest, AMisplacedPasswordIsNotShown) {
  EXPECT_EQ(error_of({"--config", "--requirepass=S3cret"}), "--config needs the name of a file");
  EXPECT_EQ(error_of({"--config", "a.toml", "-requirepass=S3cret"}),
            "two configuration files are given, a.toml and -requirepass=...: give only one");
  EXPECT_EQ(error_of({"--requirepass:S3cret"}),
            "unknown option --requirepass...; did you mean --requirepass?");
  EXPECT_EQ(error_of({"--port", "1", "-requirepass=S3cret"}),
            "--port: unexpected argument '-requirepass=...': it takes one value");
  EXPECT_TRUE(
      error_of({"-requirepass=S3cret"}).starts_with("unexpected argument '-requirepass=...':"));
}

TEST(CommandLineTest, FlagsAreTakenAsRedisTakesThem) {
  OptionTable options;
  const auto command_line = read({"--save",
                                  "60",
                                  "1",
                                  "--save",
                                  "10 500",
                                  "--appendonly",
                                  "yes",
                                  "--LogLevel",
                                  "NOTICE",
                                  "--bind",
                                  "127.0.0.1",
                                  "-::1",
                                  "--port 7000",
                                  "--requirepass 'a=b c'",
                                  "--daemonize",
                                  "no",
                                  "--rename-command",
                                  "KEYS",
                                  "",
                                  "--hz",
                                  "4"},
                                 options);
  ASSERT_TRUE(command_line.ok()) << command_line.status();
  const Options& values = options.values();
  EXPECT_EQ(values.snapshot_interval_s, 60);
  EXPECT_EQ(values.snapshot_further_rules, (std::vector<int64_t>{10, 500}));
  EXPECT_EQ(values.appendonly, "yes");
  EXPECT_EQ(values.log_level, "notice");
  EXPECT_EQ(values.bind, (std::vector<std::string>{"127.0.0.1", "-::1"}));
  EXPECT_EQ(values.port, 7000);
  EXPECT_EQ(values.requirepass, "a=b c");
  EXPECT_EQ(values.command_names, (CommandNames{{"keys", ""}}));
  EXPECT_EQ(command_line->notes.without_meaning, std::vector<std::string>{"hz"});
}

TEST(CommandLineTest, SaveWithoutRulesTurnsThemOff) {
  using Arguments = std::vector<std::string_view>;
  for (const Arguments& arguments :
       {Arguments{"--save", ""}, Arguments{"--save"}, Arguments{"--save", "--port", "1"}}) {
    OptionTable options;
    ASSERT_TRUE(read(arguments, options).ok());
    EXPECT_EQ(options.values().snapshot_interval_s, 0);
  }
}

TEST(CommandLineTest, OnlyACommandLineWrittenForRedisListensOnAllAddresses) {
  const auto bind_of = [](std::vector<std::string_view> arguments) {
    OptionTable options;
    EXPECT_TRUE(read(std::move(arguments), options).ok());
    EXPECT_TRUE(options.values().protected_mode);
    return options.get(*OptionTable::find("bind"));
  };
  EXPECT_EQ(bind_of({"--appendonly", "yes"}), "* -::*");
  EXPECT_EQ(bind_of({"--save", "", "--bind", "127.0.0.1"}), "127.0.0.1");
  EXPECT_EQ(bind_of({"--port", "7000", "--requirepass", "secret"}), "-127.0.0.1 -::1");
  EXPECT_EQ(bind_of({"--import-dir", "old"}), "-127.0.0.1 -::1");
  EXPECT_EQ(bind_of({"--data-dir", "d", "--loglevel", "debug"}), "-127.0.0.1 -::1");
  EXPECT_EQ(bind_of({"--cluster-id", "c", "--peers", "1=a:1", "--save", ""}), "-127.0.0.1 -::1");
}

TEST(CommandLineTest, InAContainerACommandLineThatFitsBothIsTakenForRedis) {
  const auto bind_of = [](std::vector<std::string_view> arguments) {
    OptionTable options;
    EXPECT_TRUE(
        read_command_line(arguments, options, SystemConfigFiles(), Machine::kContainer).ok());
    return options.get(*OptionTable::find("bind"));
  };
  EXPECT_EQ(bind_of({}), "* -::*");
  EXPECT_EQ(bind_of({"--protected-mode", "no"}), "-127.0.0.1 -::1");
  EXPECT_EQ(bind_of({"--protected-mode", "no", "--requirepass", "secret"}), "* -::*");
  EXPECT_EQ(bind_of({"--port", "7000", "--requirepass", "secret"}), "* -::*");
  EXPECT_EQ(bind_of({"--bind", "127.0.0.1"}), "127.0.0.1");
  EXPECT_EQ(bind_of({"--data-dir", "d"}), "-127.0.0.1 -::1");
  EXPECT_EQ(bind_of({"--cluster-id", "c", "--peers", "1=a:1"}), "-127.0.0.1 -::1");
}

TEST(CommandLineTest, AnUnknownFlagThatIsNearToNoneOffersNone) {
  EXPECT_EQ(error_of({"--colour", "red"}), "unknown option --colour; --help lists them");
}

TEST(CommandLineTest, AnUnknownFlagOffersTheNearest) {
  EXPECT_EQ(error_of({"--prot", "7000"}), "unknown option --prot; did you mean --port?");
}

TEST(CommandLineTest, AFlagWithoutItsValueIsAnError) {
  EXPECT_EQ(error_of({"--port"}), "--port needs a value");
}

TEST(CommandLineTest, ABareWordIsAnError) {
  EXPECT_EQ(error_of({"7000"}),
            "cannot read the configuration file 7000: No such file or directory");
  EXPECT_EQ(error_of({"--port", "1", "2"}), "--port: unexpected argument '2': it takes one value");
  EXPECT_TRUE(error_of({"-p", "7000"}).starts_with("unexpected argument '-p'"));
}

TEST(CommandLineTest, ABadValueNamesTheFlag) {
  EXPECT_EQ(error_of({"--port", "x"}), "--port: argument couldn't be parsed into an integer");
}

TEST(CommandLineTest, ListFlagsAddUpAndReplaceTheListOfTheFile) {
  const std::string path = testing::TempDir() + "/peers.toml";
  std::ofstream(path) << "[cluster]\nid = \"demo\"\npeers = [\"1=old:1\"]\n";
  OptionTable options;
  const auto command_line =
      read({"--config", path, "--peers", "1=a:1", "--peers=2=b:2,3=c:3"}, options);
  ASSERT_TRUE(command_line.ok()) << base::view(command_line.status().message());
  EXPECT_EQ(options.values().peers, (std::vector<std::string>{"1=a:1", "2=b:2", "3=c:3"}));
  std::remove(path.c_str());
}

TEST(CommandLineTest, ConflictingOptionsAreRefusedNamingTheFlag) {
  EXPECT_EQ(error_of({"--id", "4", "--cluster-id", "demo", "--peers", "1=a:1,2=b:2"}),
            "--peers: this node's id, 4, is not among the peers: every node is in its own list");
  EXPECT_EQ(error_of({"--write-quorum", "2"}),
            "--write-quorum: write-quorum 2 can never be reached by 1 node");
}

TEST(CommandLineTest, ConflictingOptionsAreRefusedNamingTheLine) {
  const std::string path = testing::TempDir() + "/cluster.toml";
  std::ofstream(path) << "[cluster]\nid = \"demo\"\npeers = [\n  \"1=a:1\",\n  \"2=b:2\",\n"
                         "  \"2=c:3\",\n]\n";
  EXPECT_EQ(error_of({"--config", path}), path + ":6: two peers have the id 2: b:2 and c:3");
  std::remove(path.c_str());
}

TEST(CommandLineTest, HelpFitsEightyColumnsAndPrintsSizesWithUnits) {
  const std::string help = help_text();
  for (const std::string_view line : base::split(help, "\n")) EXPECT_LE(line.size(), 80U) << line;
  EXPECT_NE(help.find("--max-query-bytes (1gb)"), std::string::npos);
}

TEST(CommandLineTest, TheExamplesOfTheHelpAreAccepted) {
  const std::string help = help_text();
  int examples = 0;
  for (const std::string_view line : base::split(help, "\n")) {
    if (!line.starts_with("  kvorum-server --") || line.ends_with(".toml")) continue;
    const auto words = base::split(line.substr(line.find("--")), " ");
    EXPECT_EQ(error_of({words.begin(), words.end()}), "") << line;
    ++examples;
  }
  EXPECT_EQ(examples, 2);
}

TEST(CommandLineTest, HelpNamesEveryOption) {
  const std::string help = help_text();
  for (const Option& option : OptionTable::options()) {
    EXPECT_NE(help.find(base::concat("--", option.name, " ")), std::string::npos) << option.name;
  }
  OptionTable options;
  EXPECT_EQ(read({"--help"}, options)->action, CommandLine::Action::kHelp);
  EXPECT_EQ(read({"-h"}, options)->action, CommandLine::Action::kHelp);
  EXPECT_EQ(read({"-v"}, options)->action, CommandLine::Action::kVersion);
  EXPECT_EQ(read({"--version"}, options)->action, CommandLine::Action::kVersion);
}

}  // namespace
}  // namespace kvorum::server
