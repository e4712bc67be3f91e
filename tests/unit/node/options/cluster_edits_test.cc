// Users and options that are edited in files: examples, and drawn sequences against EditsModel.
#include <random>

#include "server/engine/access/access.h"
#include "server/engine/access/password.h"
#include "server/engine/shared_options.h"
#include "tests/unit/node/options/edits_model.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;

// Each step is done in the cluster and in the model, and then they are compared.
class EditedFiles : public ThreeNodes {
 protected:
  using Files = EditsModel::Files;
  inline static const std::map<std::string, Words> kValues = {
      {"app", {"", ">a", ">b", ">c", "nopass"}},
      {"acl-pubsub-default", {"", "allchannels"}},
      {"max-clock-drift-ms", {"", "600", "700"}},
      {"maxmemory", {"", "100000000", "200000000", "300000000"}},
      {"min-replicas-to-write", {"", "1", "7"}}};

  void begin(const Files& files, uint32_t version = storage::newest_version()) {
    for (uint16_t id = 1; id <= 3; ++id) builds[id] = version;
    start_three();
    for (const auto& [name, values] : kValues) model.names.push_back(name);
    for (size_t i = 0; i < 3; ++i) {
      Member& member = *members[i];
      kill(member);
      member.host.newest = storage::newest_version();
      member.host.read_files = [this, i, flags = member.options] { return read_files(i, flags); };
      member.host.rewrite_files = [this, i] { rewrite_file(i); };
      for (const auto& [name, value] : files) edit(i, name, value);
      edit(i, "app", model.nodes[i].disk["app"]);
    }
    model.in_force["app"] = EditsModel::meaning_of(files, "app");
    start_without_notes();
  }
  OptionTable read_files(size_t i, OptionTable table) {
    EXPECT_TRUE(table.set(*OptionTable::find("aclfile"), "users.acl").ok());
    last_read[i] = model.nodes[i].disk;
    for (const auto& [name, value] : model.nodes[i].disk) {
      if (name == "app" || value.empty()) continue;
      EXPECT_TRUE(table.set(option(name), value).ok());
    }
    return table;
  }
  void rewrite_file(size_t i) {
    for (const std::string& name : model.names) {
      if (name != "app") model.nodes[i].disk[name] = value_at(i, name);
    }
  }
  static const Option& option(const std::string& name) { return *OptionTable::find(name); }
  std::string value_at(size_t i, const std::string& name) {
    Node& node = *members[i]->node;
    if (name != "app")
      return node.options().is_default(option(name)) ? "" : node.options().get(option(name));
    const auto account = node.access().users().find(name);
    if (account == nullptr) return "";
    std::string value = "nopass";
    for (const std::string password : {"a", "b", "c"}) {
      if (account->user().passwords() == std::vector{hash_password(password)})
        value = ">" + password;
    }
    return value + (account->stored_rules().find("&*") != std::string::npos ? " &*" : "");
  }

  // --- Steps.
  void edit(size_t i, const std::string& name, const std::string& value) {
    story += base::concat("edit ", i, " ", name, " '", value, "'\n");
    model.nodes[i].disk[name] = value;
    if (name != "app") return;
    members[i]->host.disk.set_contents(
        "users.acl", "user admin on >key +@all\n" + (value.empty() ? "" : "user app on " + value));
  }
  void edit_all(const std::string& name, const std::string& value) {
    for (size_t i = 0; i < 3; ++i) edit(i, name, value);
  }
  void stop(size_t i) {
    story += base::concat("stop ", i, "\n");
    if (model.nodes[i].up) kill(*members[i]);
    model.nodes[i].up = false;
    model.settle();
    if (alive().size() > 1) compare();
  }
  void run(size_t i) {
    members[i]->options = *members[i]->host.read_files();
    open(*members[i]);
  }
  void restart(size_t i, bool empty = false) {
    stop(i);
    story += base::concat(empty ? "start empty " : "start ", i, "\n");
    if (empty) empty_disk(*members[i]);
    run(i);
    model.start(model.nodes[i], empty);
    compare();
  }
  // As after a restore, which keeps the log and no note of the files.
  void start_without_notes() {
    story += "start all without notes\n";
    for (Member* member : alive()) kill(*member);
    for (size_t i = 0; i < 3; ++i) {
      members[i]->host.disk.remove("./data/settings-read").IgnoreError();
      run(i);
      for (const std::string& name : model.names) model.read(model.nodes[i], name);
      model.nodes[i].noted = model.nodes[i].seen = model.nodes[i].disk;
      model.nodes[i].up = true;
    }
    model.settle();
    compare();
  }
  void command(size_t i, const std::string& name, const std::string& value) {
    story += base::concat("command at ", i, " ", name, " '", value, "'\n");
    const std::string none = name == "max-clock-drift-ms" ? "500" : "own";
    const Words words = name != "app" ? Words{"CONFIG", "SET", name, value.empty() ? none : value}
                        : value.empty()
                            ? Words{"ACL", "DELUSER", name}
                            : Words{"ACL", "SETUSER", name, "reset", "resetchannels", "on", value};
    ASSERT_THAT(say(*members[i], words), testing::Not(testing::StartsWith("-"))) << story;
    model.command(name, value);
    compare();
  }
  void rewrite(size_t i) {
    story += base::concat("rewrite ", i, "\n");
    ASSERT_EQ(say(*members[i], {"CONFIG", "REWRITE"}), "+OK\r\n") << story;
    EditsModel::Machine& node = model.nodes[i];
    for (const std::string& name : model.names) {
      if (name == "app") continue;
      model.read(node, name);
      node.noted[name] = node.disk[name];
      node.missed[name].clear();
    }
    model.settle();
    compare();
  }
  void upgrade() {
    story += "upgrade\n";
    ASSERT_THAT(say(*leader(), {"MEMBER", "UPGRADE"}), testing::Not(testing::StartsWith("-")));
    compare();
  }

  bool has_alarm(size_t i, const std::string& name) {
    return say(*members[i], {"INFO", "settings"}).find(name + ",source=") != std::string::npos &&
           std::ranges::any_of(cluster_of(*members[i]->node).file_edits().differences(),
                               [&](const auto& each) { return each.name == name && each.alarm; });
  }
  void compare() {
    ASSERT_TRUE(wait_for([&] {
      return settled() && cluster_of(*leader()->node).membership().voters().size() == 3 &&
             std::ranges::none_of(alive(), [](Member* each) {
               return cluster_of(*each->node).replica().doubtful();
             });
    })) << story;
    run_ms(alive().size() == 3 ? 400 : 1200);
    for (size_t i = 0; i < 3; ++i) {
      EditsModel::Machine& node = model.nodes[i];
      if (!node.up) continue;
      for (const std::string& name : model.names) {
        const bool own =
            model.in_force[name].empty() && name != "app" && name != "max-clock-drift-ms";
        const std::string own_value = model.is_held(node, name) ? "" : node.running[name];
        const std::string value = value_at(i, name);
        ASSERT_EQ(value, own ? own_value : model.in_force[name]) << name << " at " << i << "\n"
                                                                 << story;
        const auto has_it = [&](EditsModel::Machine& each) {
          return each.meaning[name] == value && EditsModel::meaning_of(each.disk, name) == value;
        };
        if (std::ranges::all_of(model.nodes, has_it)) {
          ASSERT_FALSE(has_alarm(i, name)) << name << " at " << i << "\n" << story;
        } else if (node.meaning[name] != value &&
                   (name == "app" ? EditsModel::meaning_of(last_read[i], name) != value
                                  : !node.running[name].empty())) {
          ASSERT_TRUE(has_alarm(i, name)) << name << " at " << i << "\n" << story;
        }
      }
    }
  }

  EditsModel model;
  std::array<Files, 3> last_read;
  std::string story;
};

TEST_F(EditedFiles, ARemovedLimitDoesNotReturnToAnOwnValueThatNoFileHas) {
  begin({{"maxmemory", "100000000"}});
  command(0, "maxmemory", "200000000");
  edit_all("maxmemory", "");
  const size_t leads_now = leader()->id.value() - 1u;
  stop((leads_now + 1) % 3);
  run((leads_now + 1) % 3);
  for (int step = 0; step < 200; ++step, run_ms(5))
    ASSERT_NE(value_at(leads_now, "maxmemory"), "100000000");
  EXPECT_EQ(value_at(leads_now, "maxmemory"), "");
}

TEST_F(EditedFiles, ALimitThatIsRemovedNodeByNodeKeepsTheValueOfTheCommandMeanwhile) {
  begin({{"maxmemory", "100000000"}});
  command(0, "maxmemory", "200000000");
  for (size_t i = 0; i < 3; ++i) {
    edit(i, "maxmemory", "");
    restart(i);
    EXPECT_EQ(value_at(2, "maxmemory"), i < 2 ? "200000000" : "");
  }
}

TEST_F(EditedFiles, ALineThatOnlyReadsDifferentlyIsNoEdit) {
  begin({{"app", ">a"}});
  command(0, "app", ">b");
  command(0, "acl-pubsub-default", "allchannels");
  rewrite(1);
  restart(1);
  EXPECT_EQ(value_at(0, "app"), ">b");
}

TEST_F(EditedFiles, AUserGoesThoughTheNodeThatBroughtItDoesNotRestart) {
  begin({});
  edit(0, "app", ">a");
  restart(0);
  restart(1);
  EXPECT_EQ(value_at(1, "app"), ">a");
  EXPECT_THAT(say(*members[1], {"INFO", "settings"}),
              HasSubstr("setting0:user=app,source=files,alarm=1"));
  edit(0, "app", "");
  restart(1);
  EXPECT_EQ(value_at(1, "app"), "");
}

TEST_F(EditedFiles, ALateNodeDoesNotCreateADeletedUserAgain) {
  begin({});
  edit_all("app", ">a");
  stop(2);
  restart(0);
  edit(0, "app", "");
  edit(1, "app", "");
  restart(0);
  restart(2);
  EXPECT_EQ(value_at(2, "app"), "");
}

TEST_F(EditedFiles, AnEditThatWasRolledBackCanBeTriedAgainAtAnotherNode) {
  begin({{"app", ">a"}});
  for (const char* value : {">b", ">a"}) {
    edit(0, "app", value);
    restart(0);
  }
  edit(1, "app", ">b");
  restart(1);
  EXPECT_EQ(value_at(2, "app"), ">b");
}

TEST_F(EditedFiles, TheLatestChangeHoldsInAnOlderFormatVersionAndAfterItsUpgrade) {
  begin({{"app", ">a"}}, storage::kOldestRunningVersion);
  edit(0, "app", ">b");
  edit(0, "maxmemory", "100000000");
  restart(0);
  command(0, "app", ">c");
  command(0, "maxmemory", "200000000");
  edit(1, "app", ">b");
  restart(1);
  rewrite(0);
  upgrade();
  EXPECT_EQ(value_at(2, "app"), ">c");
  EXPECT_EQ(value_at(2, "maxmemory"), "200000000");
}

TEST_F(EditedFiles, ARiskyEditWaitsForAMajorityOrACommand) {
  begin({{"app", ">a"}});
  edit(0, "app", "nopass");
  edit(0, "min-replicas-to-write", "7");
  restart(0);
  EXPECT_EQ(value_at(0, "app") + value_at(0, "min-replicas-to-write"), ">a");
  run_ms(2000);
  EXPECT_TRUE(has_logged(*members[0], "are not in force: app, min-replicas-to-write"));
  edit(1, "app", "nopass");
  restart(1);
  EXPECT_EQ(value_at(2, "app"), "nopass");
  command(2, "min-replicas-to-write", "7");
  EXPECT_FALSE(has_alarm(0, "min-replicas-to-write"));
}

class DrawnEdits : public EditedFiles, public testing::WithParamInterface<int> {};

TEST_P(DrawnEdits, FollowTheRule) {
  std::mt19937 random(static_cast<unsigned>(GetParam()));
  bool old_version = random() % 3 == 0;
  begin({{"app", ">a"}, {"maxmemory", "100000000"}},
        old_version ? storage::kOldestRunningVersion : storage::newest_version());
  // Few settings in a run, so that the same values come back often.
  std::shuffle(model.names.begin(), model.names.end(), random);
  for (int step = 0; step < 40 && !HasFailure(); ++step) {
    const size_t i = random() % 3;
    const std::string name = model.names[random() % 2];
    const std::string value = kValues.at(name)[random() % kValues.at(name).size()];
    const bool others_up = model.nodes[(i + 1) % 3].up && model.nodes[(i + 2) % 3].up;
    const auto draw = random() % 20;
    if (draw < 4) {
      edit(i, name, value);
    } else if (draw < 6) {
      edit_all(name, value);
    } else if (draw < 12 && others_up) {
      restart(i, /*empty=*/draw == 6);
    } else if (draw == 12 && others_up) {
      stop(i);
    } else if (draw < 16 && model.nodes[i].up) {
      command(i, name, value);
    } else if (draw < 18 && model.nodes[i].up) {
      rewrite(i);
    } else if (draw == 18) {
      start_without_notes();
    } else if (old_version && others_up && model.nodes[i].up) {
      old_version = false;
      upgrade();
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, DrawnEdits, testing::Range(0, 40));

}  // namespace
}  // namespace kvorum::server
