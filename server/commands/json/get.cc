// Commands that answer with JSON text. Reading a whole document is a hot path: it scans nothing.
#include <set>

#include "server/commands/json/handlers.h"
#include "server/commands/json/target.h"
#include "server/commands/long_reply.h"
#include "server/engine/dispatch/replayed_command.h"
#include "server/engine/node.h"
#include "server/engine/replies/reply_gates.h"
#include "storage/json/layout.h"
#include "storage/json/quoting.h"

namespace kvorum::server::documents {
namespace {

struct NamedPath {
  std::string_view text;
  json::Path path;
};

// A JSONPath gets the document inside an array.
void reply_whole_document(CommandContext& context, const storage::Entry& entry, bool legacy) {
  const std::string_view text = entry.string();
  if (!context.reply.has_room(text.size())) return context.keys.refuse(kReplyTooLong);
  OutputQueue& output = context.session.output;
  context.reply.begin_bulk(text.size() + (legacy ? 0 : 2));
  if (!legacy) output.buffer() += '[';
  if (text.size() >= SharedOutput::kLeastReplyBytes && context.session.may_share_reply()) {
    output.append_shared(context.node.gates().shared().share(text, entry.share_string()));
  } else {
    base::append_long(output.buffer(), text);
  }
  if (!legacy) output.buffer() += ']';
  context.reply.end_bulk();
}

// Whether a text that has `bytes` may grow by `more`. If not, replies with an error.
bool check_text_size(CommandContext& context, uint64_t bytes, uint64_t more) {
  if (bytes + more > context.node.options().values().max_reply_bytes &&
      !replays_source(context.node))
    return fail_with(context, kReplyTooLong);
  return context.keys.has_room(bytes + 2 * more);  // the output gets a copy
}

// The root needs no index.
bool match_in(CommandContext& context, const storage::Entry& entry, const json::Path& path,
              json::Matches& matches) {
  return match_path(context, path.is_root() ? entry.string() : open_document(context, entry), path,
                    matches);
}

// Appends the matches as an array. False after an error reply.
bool append_matches(CommandContext& context, std::string_view document,
                    const json::Matches& matches, std::string& out) {
  uint64_t bytes = 1;
  for (const json::Match& match : matches) bytes += match.in(document).size() + 1;
  if (!check_text_size(context, out.size(), bytes)) return false;
  out += '[';
  for (size_t i = 0; i < matches.size(); ++i) {
    if (i > 0) out += ',';
    base::append_long(out, matches[i].in(document));
  }
  out += ']';
  return true;
}

// Several paths give an object with a member for each. False after an error reply.
bool text_at_paths(CommandContext& context, const storage::Entry& entry,
                   const std::vector<NamedPath>& paths, std::string& out) {
  const std::string_view document = entry.string();
  const bool legacy = std::ranges::all_of(paths, [](const auto& one) { return one.path.legacy; });
  std::set<std::string_view> seen;
  base::LongLoop loop;
  for (const NamedPath& named : paths) {
    loop.step_over(document.size());
    if (paths.size() > 1) {
      if (!seen.insert(named.text).second) continue;
      out += out.empty() ? '{' : ',';
      json::append_quoted(out, named.text);
      out += ':';
    }
    json::Matches matches;
    if (!match_in(context, entry, named.path, matches)) return false;
    if (!legacy) {
      if (!append_matches(context, document, matches, out)) return false;
      continue;
    }
    if (matches.empty()) return fail_at_path(context, named.text);
    if (!check_text_size(context, out.size(), matches[0].in(document).size())) return false;
    base::append_long(out, matches[0].in(document));
  }
  if (paths.size() > 1) out += '}';
  return true;
}

std::string_view* layout_option(std::string_view word, json::Layout& layout) {
  if (is_word(word, "INDENT")) return &layout.indent;
  if (is_word(word, "NEWLINE")) return &layout.newline;
  return is_word(word, "SPACE") ? &layout.space : nullptr;
}

bool read_get_arguments(CommandContext& context, json::Layout& layout,
                        std::vector<NamedPath>& paths) {
  base::LongLoop loop;
  for (size_t i = 2; i < context.arguments.size(); ++i, loop.step()) {
    const std::string_view word = context.arguments[i];
    const bool has_value = i + 1 < context.arguments.size();
    if (is_word(word, "FORMAT") && has_value) return fail_with(context, kFormatUnsupported);
    if (std::string_view* option = layout_option(word, layout)) {
      if (!has_value) return fail_with(context, kSyntaxError);
      *option = context.arguments[++i];
    } else if (!is_word(word, "NOESCAPE")) {
      paths.push_back({word, {}});
      if (!read_path(context, word, paths.back().path)) return false;
    }
  }
  if (paths.empty()) paths.push_back({".", *json::parse_path(".")});
  return true;
}

// One element of JSON.MGET's reply. Past a limit it is an error.
void reply_text_at_path(CommandContext& context, const storage::Entry& entry,
                        const json::Path& path) {
  const std::string_view document = entry.string();
  json::Matches matches;
  if (!match_in(context, entry, path, matches)) return;
  if (path.legacy)
    return matches.empty() ? context.reply.null() : context.reply.bulk(matches[0].in(document));
  std::string text;
  if (append_matches(context, document, matches, text)) context.reply.bulk(text);
}

}  // namespace

// JSON.GET key [INDENT indent] [NEWLINE newline] [SPACE space] [NOESCAPE] [path ...]
void json_get_command(CommandContext& context) {
  const std::string_view first = path_argument(context);
  const bool whole = context.arguments.size() <= 3 && (first == "." || first == "$");
  json::Layout layout;
  std::vector<NamedPath> paths;
  if (!whole && !read_get_arguments(context, layout, paths)) return;
  const storage::Entry* entry = nullptr;
  if (!find_document(context, context.arguments[1], Lookup::kRead, entry)) return;
  if (entry == nullptr) return context.reply.null();
  if (whole) return reply_whole_document(context, *entry, first == ".");

  std::string text;
  if (!text_at_paths(context, *entry, paths, text)) return;
  if (layout.is_compact()) return context.reply.bulk(text);
  if (!check_text_size(context, 0, json::laid_out_bytes(text, layout))) return;
  context.reply.bulk(json::lay_out(text, layout));
}

// JSON.MGET key [key ...] path
void json_mget_command(CommandContext& context) {
  json::Path path;
  if (!read_path(context, context.arguments.back(), path)) return;
  const resp::Arguments keys = context.arguments.subspan(1, context.arguments.size() - 2);
  context.reply.array(keys.size());
  LongReply room(context);
  base::LongLoop loop;
  for (const std::string_view key : keys) {
    if (!room.make_room()) return;
    const storage::Entry* entry = context.keys.lookup(key, Lookup::kRead);
    if (is_document(entry)) {
      loop.step_over(entry->string().size());
      reply_text_at_path(context, *entry, path);
    } else {
      context.reply.null();
    }
  }
}

}  // namespace kvorum::server::documents
