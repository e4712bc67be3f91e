#include "server/commands/connection/client_filter.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/long_work.h"
#include "base/text.h"
#include "server/cluster/commands/handlers.h"
#include "server/commands/connection/client_line.h"
#include "server/engine/access/access.h"
#include "server/engine/arguments.h"
#include "server/engine/command/numbers.h"
#include "server/engine/node.h"
#include "server/engine/session/session.h"

namespace kvorum::server {
namespace {

using ClientCondition = ClientFilter::Condition;

// One filter as the client has sent it.
struct FilterWords {
  // These return no condition, after they have replied with the error.
  ClientCondition refuse(std::string_view error) const {
    context.reply.error(error);
    return nullptr;
  }
  ClientCondition refuse_letters(std::string_view what) const {
    return refuse(base::concat("ERR Unknown ", what, " found in the ",
                               name.starts_with("not-") ? base::upper(name) : "provided",
                               " filter: ", value));
  }

  CommandContext& context;
  std::string_view name;  // in lower case
  std::string_view value;
};

ClientCondition clients_of_type(const FilterWords& words) {
  ClientType type{};
  if (!parse_client_type(words.value, type)) {
    return words.refuse(base::concat("ERR Unknown client type '", words.value, "'"));
  }
  return [type](const Session& session) { return client_type(session) == type; };
}

ClientCondition clients_of_user(const FilterWords& words) {
  // The asking node has checked the name. If this one lacks the user, it has no client of it.
  if (words.context.node.access().users().find(words.value) == nullptr &&
      !serves_other_node(words.context)) {
    return words.refuse(base::concat("ERR No such user '", words.value, "'"));
  }
  return [user = words.value](const Session& each) { return user_name_of(each) == user; };
}

template <std::string ConnectionFacts::*kAddress>
ClientCondition clients_at(const FilterWords& words) {
  return [value = words.value](const Session& each) { return each.connection.*kAddress == value; };
}

ClientCondition clients_with_ip(const FilterWords& words) {
  return [value = words.value](const Session& session) {
    std::string_view host = session.connection.address;
    host = host.substr(0, host.rfind(':'));
    if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
    return host == value;
  };
}

// A client that has not set the word matches no value, not even the empty one.
template <std::string Session::*kWord>
ClientCondition clients_called(const FilterWords& words) {
  return
      [value = words.value](const Session& each) { return !value.empty() && each.*kWord == value; };
}

template <int64_t SessionActivity::*kSince>
ClientCondition clients_since(const FilterWords& words) {
  int64_t seconds = 0;
  if (!parse_integer(words.value, seconds)) {
    return words.refuse(base::concat("ERR ", words.name, " is not an integer or out of range"));
  }
  if (seconds <= 0) {
    return words.refuse(base::concat("ERR ", words.name, " should be greater than 0"));
  }
  return [&node = words.context.node, seconds](const Session& session) {
    return seconds_since(node, session.activity.*kSince) >= seconds;
  };
}

ClientCondition clients_in_database(const FilterWords& words) {
  const std::string name = base::upper(words.name);
  int64_t database = 0;
  if (!parse_integer(words.value, database)) {
    return words.refuse(base::concat("ERR ", name, " is not an integer or out of range"));
  }
  const int64_t databases = words.context.node.options().values().databases;
  if (database < 0 || database >= databases) {
    return words.refuse(
        base::concat("ERR ", name, " number should be between 0 and ", databases - 1));
  }
  return [database](const Session& session) { return session.database == database; };
}

ClientCondition clients_with_flags(const FilterWords& words) {
  constexpr std::string_view kKnown = "ABEIMNOPRSTUbcdeirtux";  // to Valkey
  if (words.value.find_first_not_of(kKnown) != std::string_view::npos) {
    return words.refuse_letters("flags");
  }
  std::string wanted;  // each letter once, however long the argument is
  for (const char flag : kKnown) {
    if (words.value.find(flag) != std::string_view::npos) wanted += flag;
  }
  return [&node = words.context.node, wanted](const Session& session) {
    return wanted.find_first_not_of(client_flags(node, session)) == std::string::npos;
  };
}

ClientCondition clients_capable_of(const FilterWords& words) {
  if (words.value.find_first_not_of('r') != std::string_view::npos) {
    return words.refuse_letters("capa");
  }
  return [any = words.value.empty()](const Session& session) {
    return any || session.settings.capability_redirect;
  };
}

struct FilterKind {
  std::string_view name;
  ClientCondition (*make)(const FilterWords&);
  bool has_opposite = true;  // "NOT-" and its name
};

constexpr FilterKind kFilterKinds[] = {
    {"type", clients_of_type},
    {"user", clients_of_user},
    {"addr", clients_at<&ConnectionFacts::address>},
    {"laddr", clients_at<&ConnectionFacts::local_address>},
    {"ip", clients_with_ip},
    {"name", clients_called<&Session::name>},
    {"lib-name", clients_called<&Session::library_name>},
    {"lib-ver", clients_called<&Session::library_version>},
    {"db", clients_in_database},
    {"flags", clients_with_flags},
    {"capa", clients_capable_of},
    {"maxage", clients_since<&SessionActivity::created_us>, false},
    {"idle", clients_since<&SessionActivity::last_interaction_us>, false},
};

// False if it has replied with an error: `unknown`, if there is no such filter.
bool add_client_condition(const FilterWords& words, std::string_view unknown,
                          ClientFilter& filter) {
  if (words.name == "skipme") {
    filter.skip_me = is_word(words.value, "yes");
    return filter.skip_me || is_word(words.value, "no") || fail_with(words.context, kSyntaxError);
  }
  const bool opposite = words.name.starts_with("not-");
  for (const FilterKind& kind : kFilterKinds) {
    if (kind.name != words.name.substr(opposite ? 4 : 0) || (opposite && !kind.has_opposite)) {
      continue;
    }
    ClientCondition holds = kind.make(words);
    if (!holds) return false;
    filter.conditions[std::string(words.name)] = [holds = std::move(holds),
                                                  opposite](const Session& each) {
      return holds(each) != opposite;
    };
    return true;
  }
  return fail_with(words.context, unknown);
}

// Moves the integers at the front of `rest` to `ids`. False unless there is one, and none is below
// `least`.
bool take_client_ids(resp::Arguments& rest, int64_t least, std::vector<uint64_t>& ids) {
  const size_t before = rest.size();
  base::LongLoop loop;
  for (int64_t id = 0; !rest.empty() && parse_integer(rest.front(), id); loop.step()) {
    if (id < least) return false;
    ids.push_back(static_cast<uint64_t>(id));
    rest = rest.subspan(1);
  }
  return rest.size() < before;
}

}  // namespace

bool ClientFilter::read(CommandContext& context, Use use) {
  constexpr std::string_view kNotPositive = "ERR client-id should be greater than 0";
  constexpr std::string_view kInvalidId = "ERR Invalid client ID";
  constexpr size_t kLongerThanAnyName = 16;
  skip_me = use == Use::kKill;
  std::string_view unknown = kSyntaxError;  // after LIST ID, a word may have been meant as an id
  base::LongLoop loop;
  for (resp::Arguments rest = context.arguments.subspan(2); !rest.empty(); loop.step()) {
    if (rest.size() == 1) return fail_with(context, unknown);
    const std::string name = base::lower(rest.front().substr(0, kLongerThanAnyName));
    rest = rest.subspan(1);
    if (name == "id" && !ids) ids.emplace();
    if (name == "id" && use == Use::kList) {
      if (!take_client_ids(rest, INT64_MIN, *ids)) return fail_with(context, kInvalidId);
      unknown = kInvalidId;
    } else if (name == "id" || name == "not-id") {
      if (!take_client_ids(rest, 1, name == "id" ? *ids : excluded_ids)) {
        return fail_with(context, kNotPositive);
      }
    } else {
      if (!add_client_condition({context, name, rest.front()}, unknown, *this)) return false;
      rest = rest.subspan(1);
      unknown = kSyntaxError;
    }
  }
  return true;
}

bool ClientFilter::names_own_clients(const CommandContext& context) const {
  return ids && std::ranges::all_of(*ids, [&](uint64_t id) {
           return member_with_client(context.node, id) == storage::NodeId{0};
         });
}

std::vector<Session*> ClientFilter::matching(const CommandContext& context) const {
  const Sessions& sessions = context.node.sessions();
  absl::flat_hash_set<uint64_t> excluded;
  base::LongLoop loop;
  for (const uint64_t id : excluded_ids) {
    excluded.insert(id);
    loop.step();
  }
  std::vector<Session*> found;
  const auto consider = [&](Session& session) {
    if (excluded.contains(session.id) || (skip_me && &session == &context.session)) return;
    const auto holds = [&](const auto& row) { return row.second(session); };
    if (std::all_of(conditions.begin(), conditions.end(), holds)) found.push_back(&session);
  };
  if (!ids) {
    for (const auto& [id, session] : sessions) consider(*session);
    return found;
  }
  for (const uint64_t id : *ids) {
    if (const auto row = sessions.find(id); row != sessions.end()) consider(*row->second);
    loop.step();
  }
  return found;
}

}  // namespace kvorum::server
