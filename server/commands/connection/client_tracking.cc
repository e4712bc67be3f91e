// The commands of client-side caching (server/engine/replies/tracking.h).
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "base/long_work.h"
#include "base/text.h"
#include "server/cluster/commands/handlers.h"
#include "server/commands/connection/handlers.h"
#include "server/engine/arguments.h"
#include "server/engine/client_memory.h"
#include "server/engine/node.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/session/session_kind.h"

namespace kvorum::server {
namespace {

// False if it has replied with an error.
bool read_tracking_redirect(CommandContext& context, std::string_view text, uint64_t& redirect) {
  if (redirect != 0) {
    return fail_with(context, "ERR A client can only redirect to a single other client");
  }
  int64_t id = 0;
  if (!read_integer(context, text, id)) return false;
  redirect = static_cast<uint64_t>(id);
  const auto row = context.node.sessions().find(redirect);
  if (row != context.node.sessions().end() && is_client(*row->second)) return true;
  constexpr std::string_view kUnknown = "ERR The client ID you want redirect to does not exist";
  const storage::NodeId member = member_with_client(context.node, redirect);
  if (member == storage::NodeId{0}) return fail_with(context, kUnknown);
  return fail_with(context,
                   base::concat(kUnknown, " at this node: it belongs to node ", member.value(),
                                ", and both connections must go to the same node"));
}

// False if it has replied with an error.
bool read_tracking_options(CommandContext& context, TrackingSettings& settings,
                           std::vector<std::string_view>& prefixes) {
  const resp::Arguments arguments = context.arguments;
  for (size_t i = 3; i < arguments.size(); ++i) {
    const std::string_view word = arguments[i];
    const bool has_value = i + 1 < arguments.size();
    if (is_word(word, "bcast")) {
      settings.broadcast = true;
    } else if (is_word(word, "optin")) {
      settings.opt_in = true;
    } else if (is_word(word, "optout")) {
      settings.opt_out = true;
    } else if (is_word(word, "noloop")) {
      settings.no_loop = true;
    } else if (has_value && is_word(word, "prefix")) {
      prefixes.push_back(arguments[++i]);
    } else if (has_value && is_word(word, "redirect")) {
      if (!read_tracking_redirect(context, arguments[++i], settings.redirect)) return false;
    } else {
      return fail_with(context, kSyntaxError);
    }
  }
  return true;
}

// The error, or empty. `old`: null if the client does not track yet.
std::string tracking_mode_conflict(const TrackingSettings& wanted, const TrackingSettings* old) {
  constexpr std::string_view kTurnOffFirst =
      " before disabling tracking for this client, and then re-enabling it with a different mode.";
  if (old != nullptr && old->broadcast != wanted.broadcast) {
    return base::concat("ERR You can't switch BCAST mode on/off", kTurnOffFirst);
  }
  if (wanted.broadcast && (wanted.opt_in || wanted.opt_out)) {
    return "ERR OPTIN and OPTOUT are not compatible with BCAST";
  }
  if (wanted.opt_in && wanted.opt_out) {
    return "ERR You can't specify both OPTIN mode and OPTOUT mode";
  }
  if (old != nullptr && ((wanted.opt_in && old->opt_out) || (wanted.opt_out && old->opt_in))) {
    return base::concat("ERR You can't switch OPTIN/OPTOUT mode", kTurnOffFirst);
  }
  return {};
}

// One of the client's prefixes that begins with `prefix`, or the other way round; null: none. They
// are sorted and do not overlap, except for the empty one. So only the two neighbours of `prefix`
// have to be checked.
const std::string* overlapping_prefix(const TrackingSettings& settings, std::string_view prefix) {
  const auto& known = settings.prefixes;
  if (known.contains("")) return &*known.begin();
  const auto next = known.lower_bound(prefix);
  if (next != known.begin() && prefix.starts_with(*std::prev(next))) return &*std::prev(next);
  return next != known.end() && next->starts_with(prefix) ? &*next : nullptr;
}

// Returns the error, or empty.
std::string add_tracking_prefixes(const std::vector<std::string_view>& prefixes,
                                  const TrackingSettings* old, TrackingSettings& wanted) {
  constexpr std::string_view kRule = "'. Prefixes for a single client must not overlap.";
  base::LongLoop loop;
  for (const std::string_view prefix : prefixes) {
    loop.step_over(prefix.size());
    if (const std::string* other = old == nullptr ? nullptr : overlapping_prefix(*old, prefix)) {
      return base::concat("ERR Prefix '", prefix, "' overlaps with an existing prefix '", *other,
                          kRule);
    }
    if (const std::string* other = overlapping_prefix(wanted, prefix)) {
      return base::concat("ERR Prefix '", *other, "' overlaps with another provided prefix '",
                          prefix, kRule);
    }
    wanted.prefixes.emplace(prefix);
  }
  if (prefixes.empty()) wanted.prefixes.emplace();
  return {};
}

std::vector<std::string_view> tracking_flags(const TrackingSettings* settings) {
  if (settings == nullptr) return {"off"};
  const std::pair<bool, std::string_view> all[] = {
      {true, "on"},
      {settings->broadcast, "bcast"},
      {settings->opt_in, "optin"},
      {settings->opt_in && settings->caching_override, "caching-yes"},
      {settings->opt_out, "optout"},
      {settings->opt_out && settings->caching_override, "caching-no"},
      {settings->no_loop, "noloop"},
      {settings->redirect_broken, "broken_redirect"}};
  std::vector<std::string_view> flags;
  for (const auto& [set, name] : all) {
    if (set) flags.push_back(name);
  }
  return flags;
}

}  // namespace

// CLIENT CACHING YES|NO
void client_caching_command(CommandContext& context) {
  const TrackingSettings* settings = context.node.tracking().settings_of(context.session);
  const bool yes = is_word(context.arguments[2], "yes");
  if (settings == nullptr) {
    context.reply.error(
        "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or "
        "OPTOUT mode enabled");
  } else if (!yes && !is_word(context.arguments[2], "no")) {
    context.reply.error(kSyntaxError);
  } else if (yes && !settings->opt_in) {
    context.reply.error(
        "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
  } else if (!yes && !settings->opt_out) {
    context.reply.error(
        "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.");
  } else {
    context.node.tracking().override_caching(context.session);
    context.reply.ok();
  }
}

// CLIENT GETREDIR
void client_getredir_command(CommandContext& context) {
  const TrackingSettings* settings = context.node.tracking().settings_of(context.session);
  context.reply.integer(settings == nullptr ? -1 : static_cast<int64_t>(settings->redirect));
}

// CLIENT TRACKING ON|OFF [REDIRECT id] [PREFIX prefix ...] [BCAST] [OPTIN] [OPTOUT] [NOLOOP]
void client_tracking_command(CommandContext& context) {
  Tracking& tracking = context.node.tracking();
  TrackingSettings wanted;
  std::vector<std::string_view> prefixes;
  if (!read_tracking_options(context, wanted, prefixes)) return;
  if (is_word(context.arguments[2], "off")) {
    tracking.disable(context.session);
    return context.reply.ok();
  }
  if (!is_word(context.arguments[2], "on")) return context.reply.error(kSyntaxError);
  if (!context.node.role().serves_keys) return context.reply.error(kWitnessHasNoKeys);
  if (!wanted.broadcast && !prefixes.empty()) {
    return context.reply.error("ERR PREFIX option requires BCAST mode to be enabled");
  }
  if (!context.keys.has_room(bytes_of_listed_names(prefixes.size(), 0))) return;
  const TrackingSettings* old = tracking.settings_of(context.session);
  std::string error = tracking_mode_conflict(wanted, old);
  if (error.empty() && wanted.broadcast) error = add_tracking_prefixes(prefixes, old, wanted);
  if (!error.empty()) return context.reply.error(error);
  // Earlier changes are not broadcast to this client. So the reply waits for their commit: after
  // that, reads at any node show them.
  if (wanted.broadcast) context.keys.depend_on(context.node.log().last().lsn);
  tracking.enable(context.session, std::move(wanted));
  context.reply.ok();
}

// CLIENT TRACKINGINFO
void client_trackinginfo_command(CommandContext& context) {
  const TrackingSettings* settings = context.node.tracking().settings_of(context.session);
  const std::vector<std::string_view> flags = tracking_flags(settings);
  context.reply.map(3);
  context.reply.bulk("flags");
  context.reply.set(flags.size());
  for (const std::string_view flag : flags) context.reply.bulk(flag);
  context.reply.bulk("redirect");
  client_getredir_command(context);
  context.reply.bulk("prefixes");
  if (settings == nullptr) return context.reply.array(0);
  context.reply.array(settings->prefixes.size());
  for (const std::string& prefix : settings->prefixes) context.reply.bulk(prefix);
}

}  // namespace kvorum::server
