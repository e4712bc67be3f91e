#include "server/commands/stream/read_request.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/commands/blocking.h"
#include "server/engine/dispatch/gate_choice.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

namespace {

bool allow_group_option(CommandContext& context, const StreamReadRequest& request,
                        std::string_view option) {
  return request.grouped ||
         fail_with(context, base::concat("ERR The ", option,
                                         " option is only supported by XREADGROUP. You "
                                         "called XREAD instead."));
}

bool read_claim_idle(CommandContext& context, std::string_view text, StreamReadRequest& request) {
  int64_t ms = 0;
  if (!read_integer(context, text, ms, "ERR min-idle-time is not an integer or out of range")) {
    return false;
  }
  if (ms < 0) return fail_with(context, "ERR min-idle-time must be a positive integer");
  request.claim_idle_ms = static_cast<uint64_t>(ms);
  return true;
}

// Takes one option other than STREAMS from the front of `rest`.
bool take_stream_read_option(CommandContext& context, resp::Arguments& rest,
                             StreamReadRequest& request) {
  const resp::Arguments words = rest;
  const auto takes = [&](std::string_view option, size_t size) {
    if (words.size() < size || !is_word(words[0], option)) return false;
    rest = words.subspan(size);
    return true;
  };
  if (takes("COUNT", 2)) {
    int64_t count = 0;
    if (!read_integer(context, words[1], count)) return false;
    request.count = count > 0 ? static_cast<uint64_t>(count) : UINT64_MAX;
    return true;
  }
  if (takes("MAXCOUNT", 2)) {
    int64_t count = 0;
    if (!read_integer_between(context, words[1], 1, INT64_MAX, count,
                              "ERR MAXCOUNT must be a positive integer"))
      return false;
    request.max_count = static_cast<uint64_t>(count);
    return true;
  }
  if (takes("BLOCK", 2)) return read_timeout_ms(context, words[1], request.timeout_ms);
  if (takes("CLAIM", 2)) {
    return allow_group_option(context, request, "CLAIM") &&
           read_claim_idle(context, words[1], request);
  }
  if (takes("GROUP", 3)) {
    request.has_group = true;
    request.group = words[1];
    request.consumer = words[2];
    return allow_group_option(context, request, "GROUP");
  }
  if (!takes("NOACK", 1)) return fail_with(context, kSyntaxError);
  request.acknowledges = false;
  return allow_group_option(context, request, "NOACK");
}

bool check_read_stream(CommandContext& context, const StreamReadRequest& request,
                       std::string_view key, const Stream*& stream) {
  if (request.woken && !request.grouped) {  // XREAD goes on waiting, whatever has become of the key
    stream = stream_of(context.keys.lookup(key, Lookup::kPeek));
    return true;
  }
  if (!find_stream(context, key, request.woken ? Lookup::kPeek : Lookup::kRead, stream))
    return false;
  if (!request.grouped || (stream != nullptr && stream->find_group(request.group))) return true;
  return fail_with(context,
                   base::concat("NOGROUP No such key ", quoted_name(key), " or consumer group ",
                                quoted_name(request.group), " in XREADGROUP with GROUP option"));
}

StreamId last_id_of(const Stream* stream) {
  return stream == nullptr ? StreamId() : stream->head().last_id;
}

StreamId id_before_last_entry(const Stream* stream) {
  if (stream == nullptr || stream->length() < 2) return {};
  return stream->entries().at(stream->length() - 2).id;
}

bool read_id_to_follow(CommandContext& context, bool grouped, std::string_view text,
                       const Stream* stream, StreamId& id) {
  if (text == ">") {
    id = storage::kMaxStreamId;
    return grouped ||
           fail_with(context,
                     "ERR The > ID can be specified only when calling XREADGROUP using the GROUP "
                     "<group> <consumer> option.");
  }
  if (text != "$" && text != "+") return read_stream_id(context, text, id);
  id = text == "$" ? last_id_of(stream) : id_before_last_entry(stream);
  return !grouped ||
         fail_with(context,
                   base::concat("ERR The ", text,
                                " ID is meaningless in the context of XREADGROUP: you want to read "
                                "the history of this consumer by specifying a proper ID, or use "
                                "the > ID to get new messages. The ",
                                text, " ID would just return an empty result set."));
}

// What the `$` of one XREAD stood for when it began.
struct FixedLastIds {
  StreamId last_id_now(const std::vector<std::string>& arguments, size_t at) const {
    return last_id_of(stream_of(node->keyspace().find(database, arguments[at - ids.size()])));
  }
  // The records after `kept` were undone here, but the next leader may commit some of them. Their
  // entries came before the XREAD, which must not return them. False: that is not decided yet.
  bool skip_surviving_entries(storage::Lsn kept, std::vector<std::string>& arguments) const {
    if (std::min(node->log().commit(), node->log().applied()) < shown) return false;
    const std::optional<storage::Term> next =
        node->cluster_interface().quorum().term_at(kept.next());
    if (next.has_value() && *next > shown.term) return true;  // none has survived
    for (const size_t at : fixed) {
      arguments[at] = stream_id_text(std::min(ids[at - first_id], last_id_now(arguments, at)));
    }
    return true;
  }

  Node* node = nullptr;
  int database = 0;
  size_t first_id = 0;        // among the arguments
  std::vector<size_t> fixed;  // the arguments that were `$`
  std::vector<StreamId> ids;  // one for each key
  storage::Position shown;    // the IDs come from the log up to here
};

// Replaces each `$` by the ID that it stands for now, so that no entry is skipped wherever the
// command runs again. At the leader that ID may come from a record that is undone later; the
// entries that follow then may have lower IDs, so it is read anew from what is left.
void fix_last_ids(CommandContext& context, const StreamReadRequest& request, Blocked& wait) {
  const size_t first_id = wait.arguments.size() - request.keys.size();
  std::vector<size_t> fixed;
  for (size_t i = 0; i < request.keys.size(); ++i) {
    if (wait.arguments[first_id + i] != "$") continue;
    wait.arguments[first_id + i] = stream_id_text(request.after[i]);
    fixed.push_back(first_id + i);
  }
  if (fixed.empty()) return;
  FixedLastIds began{.node = &context.node,
                     .database = context.session.database,
                     .first_id = first_id,
                     .fixed = std::move(fixed),
                     .ids = std::vector<StreamId>(request.after.begin(), request.after.end()),
                     .shown = position_shown(context.node)};
  wait.on_undo = [last = std::move(began),
                  seen = context.keys.basis().dependency](Blocked& undone) mutable {
    if (last.node->log().applied().lsn >= seen) return;
    seen = last.node->log().applied().lsn;
    for (const size_t at : last.fixed) {
      undone.after[at - last.first_id] = last.last_id_now(undone.arguments, at);
      undone.arguments[at] = stream_id_text(undone.after[at - last.first_id]);
    }
    undone.before_forwarding = [last, seen](std::vector<std::string>& arguments) {
      return last.skip_surviving_entries(seen, arguments);
    };
  };
}

}  // namespace

bool read_stream_request(CommandContext& context, bool grouped, StreamReadRequest& request) {
  request.grouped = grouped;
  request.woken = context.node.waits().tries_again(context.session);
  resp::Arguments rest = context.arguments.subspan(1);
  while (rest.size() < 2 || !is_word(rest[0], "STREAMS")) {
    if (!take_stream_read_option(context, rest, request)) return false;
  }
  rest = rest.subspan(1);
  if (rest.size() % 2 != 0) {
    return fail_with(context,
                     "ERR Unbalanced XREAD list of streams: for each stream key an ID or "
                     "'$' must be specified.");
  }
  if (grouped && !request.has_group) {
    return fail_with(context, "ERR Missing GROUP option for XREADGROUP");
  }
  if (request.count != UINT64_MAX && request.count > request.max_count) {
    return fail_with(context, "ERR MAXCOUNT must be greater than or equal to COUNT");
  }
  request.keys = rest.first(rest.size() / 2);
  base::LongLoop loop;
  for (size_t i = 0; i < request.keys.size(); ++i, loop.step()) {
    const Stream* stream = nullptr;
    if (!check_read_stream(context, request, request.keys[i], stream) ||
        !read_id_to_follow(context, grouped, rest[request.keys.size() + i], stream,
                           request.after.emplace_back())) {
      return false;
    }
  }
  return true;
}

void wait_for_entries(CommandContext& context, const StreamReadRequest& request) {
  if (request.timeout_ms < 0) return context.reply.null_array();
  if (context.session.proxy.returns_last_ids) {
    std::string ids;
    for (const StreamId id : request.after)
      ids += base::concat(ids.empty() ? "" : " ", stream_id_text(id));
    return context.reply.simple_string(ids);
  }
  const int64_t now_us = context.node.clock().monotonic_us();
  const bool ends = request.timeout_ms != 0 && request.timeout_ms < (INT64_MAX - now_us) / 1000;
  std::unique_ptr<Blocked> wait =
      prepare_wait(context, request.keys, storage::ValueType::kStream,
                   ends ? now_us + 1000 * request.timeout_ms : 0, NilInMulti::kNullArray);
  if (wait == nullptr) return;
  if (request.grouped) {
    wait->group = request.group;
    wait->claim_idle_ms = request.claim_idle_ms;
  } else {
    wait->after.assign(request.after.begin(), request.after.end());
  }
  fix_last_ids(context, request, *wait);
  if (context.node.log().leading())
    return context.node.waits().block(context.session, std::move(wait));
  context.node.waits().block_at_leader(context.session, std::move(*wait));
}

}  // namespace kvorum::server
