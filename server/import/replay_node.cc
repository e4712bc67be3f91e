#include "server/import/replay_node.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <functional>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/commands/whole_node.h"
#include "server/engine/dispatch/replayed_command.h"
#include "server/engine/host/host.h"
#include "server/engine/node.h"
#include "storage/disk/cluster_version.h"
#include "storage/disk/hlc.h"
#include "storage/keyspace/inverse.h"

namespace kvorum::server {
namespace {

// A node that is never started asks for no file, thread or peer.
class ReplayHost final : public Host {
 public:
  explicit ReplayHost(const ImportOptions& import)
      : random_(import.hash_seed),
        now_ms_(import.now_ms),
        allocated_bytes_(import.allocated_bytes) {}
  ReplayHost(const ReplayHost&) = delete;
  ReplayHost& operator=(const ReplayHost&) = delete;

  int64_t wall_us() override { return static_cast<int64_t>(now_ms_) * 1000; }
  int64_t monotonic_us() override { return 0; }
  // Scripts look at it every 10,000 instructions. So an endless one meets its time limit, and
  // whether another one does is the same on every machine.
  int64_t stopwatch_us() override { return stopwatch_us_ += 20; }
  uint64_t random() override {
    random_ = random_ * 6364136223846793005U + 1442695040888963407U;
    return random_ ^ (random_ >> 29);
  }
  std::array<uint8_t, 16> kernel_boot() override { return {}; }
  uint64_t (*lane_clock_us())() override { return nullptr; }
  void log(LogLevel /*level*/, std::string_view /*message*/) override {}
  void show_loading(const LoadingProgress& /*progress*/) override {}
  ProcessFigures process_figures() override {
    ProcessFigures figures;
    figures.allocated_bytes = allocated_bytes_();
    return figures;
  }
  void options_changed() override {}
  void session_ready(Session& /*session*/) override {}

  storage::FileSystem& file_system() override { never(); }
  void run(Lane /*lane*/, std::function<void()> /*work*/, std::function<void()> /*done*/) override {
    never();
  }
  absl::Status rewrite_configuration() override { never(); }
  void stopped(int /*exit_code*/) override { never(); }

 private:
  [[noreturn]] static void never() {
    CHECK(false) << "a replayed command has reached beyond the keyspace";
    std::abort();
  }

  uint64_t random_;
  const uint64_t now_ms_;
  const std::function<uint64_t()> allocated_bytes_;
  int64_t stopwatch_us_ = 0;
};

// For the calls of scripts too.
const Command* find_data_command(std::string_view name) {
  const Command* command = find_command(name);
  return command != nullptr && may_be_replayed(*command) ? command : nullptr;
}

OptionTable replay_options(const OptionTable& settings, uint64_t max_string_bytes) {
  OptionTable options;
  for (const Option& option : OptionTable::options()) {
    if (option.section == "encoding" || option.section == "scripts" ||
        option.section == "modules" || option.name == "databases") {
      CHECK(options.set(option, settings.get(option)).ok()) << option.name;
    }
  }
  const Option& bulk_bytes = *OptionTable::find("max-bulk-bytes");
  const uint64_t longest = std::min<uint64_t>(max_string_bytes, bulk_bytes.maximum);
  CHECK(options.set(bulk_bytes, std::to_string(longest)).ok());
  const Option& record_bytes = *OptionTable::find("max-record-bytes");
  CHECK(options.set(record_bytes, std::to_string(record_bytes.maximum)).ok());
  CHECK(options.set(*OptionTable::find("busy-reply-threshold"), "0").ok());
  // Redis writes a command under the name that the client has sent, or under its own.
  CommandNames names = settings.values().command_names;
  std::erase_if(names, [](const auto& name) { return name.second.empty(); });
  options.set_command_names(std::move(names));
  return options;
}

}  // namespace

ReplayNode::ReplayNode(const ImportOptions& import)
    : options_(replay_options(import.settings, import.max_string_bytes)),
      host_(std::make_unique<ReplayHost>(import)) {
  NodeParts parts = whole_node();
  parts.find_command = find_data_command;
  node_ = std::make_unique<Node>(options_, *host_, parts);
  node_->clock().set_replays(true);
  node_->keys().changes().reset(import.hash_seed);
  node_->log().lead_unlogged(node_->keyspace(), kImportingNode,
                             storage::Hlc{import.now_ms << storage::kHlcLogicBits});
  ClusterStatus status;
  status.only_voter = true;
  status.voters = status.members = 1;
  status.version = storage::newest_version();
  node_->set_cluster_status(status);
  session_ = &node_->connect();
  session_->inside.transaction = true;  // so that no command waits
}

ReplayNode::~ReplayNode() { take_back(); }

storage::Keyspace& ReplayNode::keyspace() { return node_->keyspace(); }

uint64_t ReplayNode::databases() const {
  return static_cast<uint64_t>(options_.values().databases);
}

storage::Hlc ReplayNode::newest_stamp() const { return node_->log().last_hlc(); }

bool ReplayNode::apply(const storage::Effect& effect) {
  CHECK(!node_->log().record_open());
  storage::Inverse inverse;
  return keyspace().apply(effect, {newest_stamp(), kImportingNode}, inverse);
}

const Command* ReplayNode::find(resp::Arguments& arguments, std::string& error) {
  if (const CommandNames& names = options_.values().command_names; !names.empty()) {
    if (const auto renamed = names.find(base::lower(arguments[0])); renamed != names.end()) {
      renamed_.assign(arguments.begin(), arguments.end());
      renamed_[0] = renamed->second;
      arguments = renamed_;
    }
  }
  arguments = with_public_name(arguments, renamed_);
  const Command* command = node_->commands().resolve(*session_, arguments, error);
  // The error of resolve() would show the arguments, which may be secret.
  if (command == nullptr || (command->group == "scripting" && !may_be_replayed(*command))) {
    error = "kvorum has no such command for data";
  }
  return error.empty() ? command : nullptr;
}

std::string_view ReplayNode::run(const Command& command, resp::Arguments arguments) {
  const std::string_view error = run_replayed(*node_, *session_, command, arguments);
  node_->publications().discard();
  met_limit_ = node_->keys().refused();
  return met_limit_ ? node_->keys().take_back() : error;
}

void ReplayNode::keep() {
  if (!node_->log().record_open()) return;
  node_->log().keep_unlogged();
  while (keyspace().reclaim(SIZE_MAX)) {
  }
}

void ReplayNode::take_back() {
  if (node_->log().record_open()) node_->log().abandon();
}

void ReplayNode::select_first_database() { session_->database = 0; }

}  // namespace kvorum::server
