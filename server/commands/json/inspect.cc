// Commands that describe the values at a path. They differ in what they answer for a missing key
// or path, and clients rely on that.
#include "absl/functional/function_ref.h"
#include "server/commands/json/handlers.h"
#include "server/commands/json/target.h"
#include "server/commands/long_reply.h"
#include "storage/json/quoting.h"

namespace kvorum::server::documents {
namespace {

using Describe = absl::FunctionRef<void(const Target& target, const json::Match& match)>;

// For "key [path]".
bool find_inspected(CommandContext& context, Target& target) {
  return check_argument_count(context, 3) &&
         find_target(context, path_argument(context), Lookup::kRead, target);
}

// Replies for the first match of a legacy path, otherwise for all. Without `kind`, any will do.
void describe_matches(CommandContext& context, const Target& target, std::optional<json::Kind> kind,
                      Describe describe) {
  const auto fits = [kind](std::string_view value) {
    return !kind || json::kind_of(value) == kind;
  };
  if (!target.path.legacy) {
    context.reply.array(target.matches.size());
    LongReply room(context);
    base::LongLoop loop;
    for (const json::Match& match : target.matches) {
      if (!room.make_room()) return;
      const std::string_view value = target.value_of(match);
      loop.step_over(value.size());
      fits(value) ? describe(target, match) : context.reply.null();
    }
  } else if (target.matches.empty()) {
    fail_at_path(context, target.path_text);
  } else if (const std::string_view value = target.value_of(target.matches[0]); fits(value)) {
    describe(target, target.matches[0]);
  } else {
    context.reply.error(base::concat("WRONGTYPE wrong type of path value - expected ",
                                     kind_name(*kind), " but found ", type_name(value)));
  }
}

void describe_kind(CommandContext& context, json::Kind kind, Describe describe) {
  Target target;
  if (!find_inspected(context, target)) return;
  if (target.entry == nullptr)
    return target.path.legacy ? context.reply.null() : context.reply.error(kNoDocument);
  if (kind == json::Kind::kObject && target.path.legacy && target.matches.empty())
    return context.reply.null();
  describe_matches(context, target, kind, describe);
}

void reply_lengths(CommandContext& context, json::Kind kind) {
  describe_kind(context, kind, [&](const Target& target, const json::Match& match) {
    context.reply.integer(length_of(target.document, match));
  });
}

void reply_as_resp(CommandContext& context, std::string_view value, size_t depth, LongReply& room) {
  const json::Kind kind = json::kind_of(value);
  if (kind == json::Kind::kNull || depth > json::kMaxDepth) return context.reply.null();
  if (kind == json::Kind::kBoolean)
    return context.reply.simple_string(value == "true" ? "true" : "false");
  if (kind == json::Kind::kNumber) return reply_number(context, value);
  if (kind == json::Kind::kString) return context.reply.bulk(json::unquote(value));
  const bool is_object = kind == json::Kind::kObject;
  context.reply.array(1 + json::count_children(value) * (is_object ? 2 : 1));
  context.reply.simple_string(is_object ? "{" : "[");
  for (json::Children children(value); children.next() && room.make_room();) {
    if (is_object) context.reply.bulk(json::unquote(children.name()));
    reply_as_resp(context, children.value(), depth + 1, room);
  }
}

int64_t index_in_array(std::string_view array, std::string_view wanted, int64_t start,
                       int64_t stop) {
  const int64_t size = static_cast<int64_t>(json::count_children(array)),
                first = nearest_index(start, size);
  const int64_t end = stop <= 0 ? stop + size : stop;
  json::Children children(array);
  for (int64_t i = 0; i < end && children.next(); ++i) {
    if (i >= first && json::equal_documents(children.value(), wanted)) return i;
  }
  return -1;
}

}  // namespace

// JSON.TYPE key [path]
void json_type_command(CommandContext& context) {
  Target target;
  if (!find_inspected(context, target)) return;
  if (context.reply.protocol() == resp::Protocol::kResp3) context.reply.array(1);
  if (target.entry == nullptr || (target.path.legacy && target.matches.empty()))
    return context.reply.null();
  describe_matches(context, target, std::nullopt, [&](const Target&, const json::Match& match) {
    context.reply.bulk(type_name(target.value_of(match)));
  });
}

// JSON.STRLEN key [path]
void json_strlen_command(CommandContext& context) { reply_lengths(context, json::Kind::kString); }

// JSON.ARRLEN key [path]
void json_arrlen_command(CommandContext& context) { reply_lengths(context, json::Kind::kArray); }

// JSON.OBJLEN key [path]
void json_objlen_command(CommandContext& context) { reply_lengths(context, json::Kind::kObject); }

// JSON.OBJKEYS key [path]
void json_objkeys_command(CommandContext& context) {
  LongReply room(context);
  describe_kind(context, json::Kind::kObject, [&](const Target& target, const json::Match& match) {
    const std::string_view object = target.value_of(match);
    context.reply.array(json::count_children(object));
    for (json::Children children(object); children.next() && room.make_room();) {
      context.reply.bulk(json::unquote(children.name()));
    }
  });
}

// JSON.RESP key [path]
void json_resp_command(CommandContext& context) {
  Target target;
  if (!find_inspected(context, target)) return;
  if (target.entry == nullptr) return context.reply.null();
  LongReply room(context);
  describe_matches(context, target, std::nullopt, [&](const Target&, const json::Match& match) {
    reply_as_resp(context, target.value_of(match), 0, room);
  });
}

// JSON.ARRINDEX key path value [start [stop]]
void json_arrindex_command(CommandContext& context) {
  const resp::Arguments arguments = context.arguments;
  std::string wanted;
  int64_t start = 0, stop = 0;
  if (!check_argument_count(context, 6) || !read_value(context, arguments[3], wanted)) return;
  if (arguments.size() > 4 && !read_integer(context, arguments[4], start)) return;
  if (arguments.size() > 5 && !read_integer(context, arguments[5], stop)) return;
  Target target;
  if (!find_target(context, arguments[2], Lookup::kRead, target)) return;
  if (target.entry == nullptr) return context.reply.error(kNoDocument);
  describe_matches(
      context, target, json::Kind::kArray, [&](const Target&, const json::Match& array) {
        context.reply.integer(index_in_array(target.value_of(array), wanted, start, stop));
      });
}

// JSON.DEBUG MEMORY key [path]
void json_debug_memory_command(CommandContext& context) {
  if (!check_argument_count(context, 4)) return;
  Target target;
  if (!find_target(context, path_argument(context, 3), Lookup::kRead, target, 2)) return;
  if (target.entry == nullptr && target.path.legacy) return context.reply.integer(0);
  describe_matches(context, target, std::nullopt, [&](const Target&, const json::Match& match) {
    context.reply.integer(match.end - match.begin);
  });
}

}  // namespace kvorum::server::documents
