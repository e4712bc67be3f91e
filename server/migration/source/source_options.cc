#include "server/migration/source/source_options.h"

#include <initializer_list>
#include <optional>
#include <utility>
#include <vector>

#include "base/text.h"
#include "resp/index_info.h"
#include "resp/request.h"
#include "server/engine/dispatch/replayed_command.h"
#include "server/engine/options/module_options.h"
#include "server/engine/shared_options.h"
#include "server/engine/shown_text.h"
#include "server/migration/source/search_obstacles.h"
#include "server/migration/source/source_probe.h"
#include "server/migration/source/source_wire.h"
#include "storage/disk/cluster_version.h"
#include "storage/keyspace/indexes_key.h"

namespace kvorum::server {

namespace {

// The numbers of modules: below the first is valkey-search, from the second on Redis 8.
constexpr int kFirstRediSearch = 20'000, kFirstWithConfig = 80'000;

// `modules` has lines such as "module:name=bf,ver=80200,api=1,…".
std::optional<int> loaded_module_version(std::string_view modules, std::string_view name) {
  const std::string head = base::concat("module:name=", name, ",ver=");
  const size_t at = modules.find(head);
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view rest = modules.substr(at + head.size());
  return base::parse_integer<int>(rest.substr(0, rest.find_first_of(",\r")));
}

}  // namespace

bool may_have_unseen_modules(std::string_view server) {
  return server.starts_with("Valkey") || (!server.empty() && !is_server_before(server, 70'200));
}

SourceOptions::SourceOptions(Node& node)
    : node_(node), channel_(node.host(), LinkKind::kMigration, kSourceOptionsSlot, *this) {}

bool SourceOptions::poll(const std::string& address) {
  constexpr int64_t kPatienceUs = 3'000'000, kIntervalUs = 5'000'000;
  const int64_t now_us = node_.clock().patience_us();
  if (!asking_) {
    if (has_tried_ && now_us < due_us_) return true;
    if (node_.cluster_status().version < storage::kModuleOptionsVersion) return true;
    asking_ = true;
    due_us_ = now_us + kPatienceUs;
    unanswered_ = {Question::kModules};
    channel_.dial(address, {.max_depth = 8, .max_elements = 1 << 16, .max_bulk_bytes = 1 << 20});
  } else if (!channel_.active() || now_us >= due_us_) {
    channel_.hang_up();
    asking_ = false;
    has_tried_ = true;
    due_us_ = unanswered_.empty() && !has_modules_ ? INT64_MAX : now_us + kIntervalUs;
    if (unanswered_.empty()) follow_answers();
    values_.clear();
    search_error_.clear();
    bloom_error_.clear();
  }
  return has_tried_;
}

void SourceOptions::connected() {
  const Options& options = node_.options().values();
  std::string commands;
  if (write_login(options.master_user, options.master_auth, commands))
    unanswered_.push_front(Question::kLogin);
  resp::append_request(commands, {"INFO", "modules"});
  channel_.send(std::move(commands));
}

void SourceOptions::received(std::string_view bytes) {
  if (!channel_.read_replies(bytes, [this](auto& reply) { take(reply); }).empty())
    channel_.hang_up();
}

void SourceOptions::take(const resp::Reply& reply) {
  const Question question = unanswered_.front();
  // The source may be busy with a script: the next attempt asks again.
  if (question == Question::kModules && reply.type == resp::Reply::Type::kError)
    return channel_.hang_up();
  unanswered_.pop_front();
  if (question == Question::kModules) {
    ask_for_options(reply.text);
  } else if (question != Question::kLogin) {
    take_answer(question, reply);
  }
  if (unanswered_.empty()) channel_.hang_up();
}

void SourceOptions::ask_for_options(std::string_view modules) {
  std::string commands;
  const auto ask = [&](Question question, std::initializer_list<std::string_view> words) {
    resp::append_request(commands, words);
    unanswered_.push_back(question);
  };
  const int search_version = loaded_module_version(modules, "search").value_or(0);
  const int bloom_version = loaded_module_version(modules, "bf").value_or(0);
  has_modules_ = search_version != 0 || bloom_version != 0;
  if (search_version >= kFirstWithConfig) {
    ask(Question::kSearchOptions, {"CONFIG", "GET", "search-*"});
  } else if (search_version >= kFirstRediSearch) {
    values_["search-default-scorer"] = "TFIDF";  // it has no option for that
    ask(Question::kSearchOptions, {"FT.CONFIG", "GET", "*"});
  } else if (search_version != 0) {
    values_["search-default-dialect"] = "2";  // likewise
  }
  if (bloom_version >= kFirstWithConfig) {
    ask(Question::kBloomOptions, {"CONFIG", "GET", "bf-*"});
  } else if (bloom_version != 0) {
    ask(Question::kBloomOptions, {"MODULE", "LIST"});
  }
  if (!commands.empty()) channel_.send(std::move(commands));
}

// A list of names and values.
void SourceOptions::take_values(const resp::Reply& list) {
  for (size_t i = 0; i + 1 < list.elements.size(); i += 2) {
    if (const ModuleOption* option = find_module_option(list.elements[i].text))
      values_[std::string(option->name)] = list.elements[i + 1].text;
  }
}

// CONFIG GET has one list, FT.CONFIG GET one for each option, and MODULE LIST one for each module.
void SourceOptions::take_answer(Question question, const resp::Reply& reply) {
  if (reply.type == resp::Reply::Type::kError) {
    (question == Question::kSearchOptions ? search_error_ : bloom_error_) =
        "its options cannot be read: " + shown_text(reply.text);
  }
  take_values(reply);
  for (const resp::Reply& each : reply.elements) {
    const bool is_bloom = resp::value_named(each, "name").text == "bf";
    take_values(is_bloom ? resp::value_named(each, "args") : each);
  }
}

void SourceOptions::follow_answers() {
  SettingValues changes;
  for (const auto& [name, text] : values_) {
    const ModuleOption& of_module = *find_module_option(name);
    const Option* option = OptionTable::find(name);
    // At its default timeout Redis returns what it has found, where kvorum would give an error.
    if (name == "search-timeout" && text == "500") continue;
    OptionTable read;
    if (option == nullptr ? of_module.refuses(text) : !read.set(*option, text).ok()) {
      (of_module.is_of_search() ? search_error_ : bloom_error_) =
          base::concat("kvorum cannot follow its option ", name, " ", shown_text(text));
    } else if (option != nullptr) {
      const bool is_everywhere =
          read.is_default(*option) || node_.shared_options().has_clusters_value(name);
      if (!is_everywhere || read.get(*option) != node_.options().get(*option))
        changes[name] = read.get(*option);
    }
  }
  for (const auto& [name, value] : changes)
    node_.host().log(LogLevel::kInfo, base::concat("taken from the source: ", name, " ", value));
  if (!changes.empty()) node_.shared_options().change(changes);
  if (!bloom_error_.empty() && !std::exchange(has_warned_, true)) {
    node_.host().log(LogLevel::kWarning,
                     "new Bloom filters may differ from the source's: " + bloom_error_);
  }
  SearchObstacles obstacles(node_);
  if (!search_error_.empty() && storage::find_index_definitions(node_.keyspace()) != nullptr) {
    obstacles.add(SearchObstacles::Subject::kSource, "options", search_error_);
  } else {
    obstacles.remove(SearchObstacles::Subject::kSource, "options");
  }
  node_.keys().changes().seal();
}

}  // namespace kvorum::server
