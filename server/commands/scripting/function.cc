// The subcommands of FUNCTION.
#include <bit>
#include <optional>
#include <string>
#include <vector>

#include "base/long_work.h"
#include "server/cluster/commands/handlers.h"
#include "server/commands/scripting/handlers.h"
#include "server/commands/scripting/script_error.h"
#include "server/commands/scripting/scripts.h"
#include "server/engine/arguments.h"
#include "server/engine/flush_mode.h"
#include "server/engine/keys/key_access.h"
#include "server/engine/options/glob.h"
#include "server/engine/replies/map_fields.h"
#include "storage/rdb/dump_payload.h"

namespace kvorum::server {

namespace {

Libraries& libraries_of(CommandContext& context) { return Scripts::of(context.node).libraries(); }

void describe_function(resp::ReplyWriter& reply, const RegisteredFunction& function) {
  reply.map(3);
  reply_field(reply, "name", function.name);
  reply.bulk("description");
  if (function.description) {
    reply.bulk(*function.description);
  } else {
    reply.null();
  }
  reply.bulk("flags");
  reply.set(static_cast<size_t>(std::popcount(function.flags.bits)));
  for (size_t bit = 0; bit < std::size(kScriptFlagNames); ++bit) {
    if (function.flags.bits >> bit & 1) reply.simple_string(kScriptFlagNames[bit]);
  }
}

void describe_library(resp::ReplyWriter& reply, std::string_view name, const Library& library,
                      bool with_code) {
  reply.map(with_code ? 4 : 3);
  reply_field(reply, "library_name", name);
  reply_field(reply, "engine", "LUA");
  reply.bulk("functions");
  reply.array(library.functions.size());
  for (const auto& [key, function] : library.functions) describe_function(reply, function);
  if (!with_code) return;
  reply_field(reply, "library_code", library.code);
}

void describe_running_function(resp::ReplyWriter& reply, ScriptRun* run) {
  if (run == nullptr) return reply.null();
  reply.map(3);
  reply_field(reply, "name", run->name());
  reply.bulk("command");
  reply.array(run->context().arguments.size());
  for (const std::string_view argument : run->context().arguments) reply.bulk(argument);
  reply_field(reply, "duration_ms", run->elapsed_ms());
}

}  // namespace

// FUNCTION DELETE library-name
void function_delete_command(CommandContext& context) {
  const std::string_view name = context.arguments[2];
  if (!libraries_of(context).all().contains(name))
    return context.reply.error("ERR Library not found");
  libraries_of(context).remove(name);
  context.reply.ok();
}

// FUNCTION DUMP
void function_dump_command(CommandContext& context) {
  std::vector<std::string_view> codes;
  for (const auto& [name, library] : libraries_of(context).all()) codes.push_back(library.code);
  context.reply.bulk(storage::dump_libraries(codes));
}

// FUNCTION FLUSH [ASYNC | SYNC]
void function_flush_command(CommandContext& context) {
  if (context.arguments.size() > 3) return reply_subcommand_syntax(context);
  if (!has_valid_flush_mode(context.arguments, 2)) {
    return context.reply.error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
  }
  libraries_of(context).flush();
  context.reply.ok();
}

// FUNCTION LIST [LIBRARYNAME library-name-pattern] [WITHCODE]
void function_list_command(CommandContext& context) {
  const resp::Arguments arguments = context.arguments;
  bool with_code = false;
  std::optional<std::string_view> pattern;
  for (size_t i = 2; i < arguments.size(); ++i) {
    if (!with_code && is_word(arguments[i], "WITHCODE")) {
      with_code = true;
    } else if (!pattern && is_word(arguments[i], "LIBRARYNAME")) {
      if (++i == arguments.size())
        return context.reply.error("ERR library name argument was not given");
      pattern = arguments[i];
    } else {
      return context.reply.error(base::concat("ERR Unknown argument ", arguments[i]));
    }
  }
  const size_t mark = context.reply.begin_array();
  size_t count = 0;
  for (const auto& [name, library] : libraries_of(context).all()) {
    if (!glob_matches(pattern.value_or("*"), name, /*ignore_case=*/true)) continue;
    describe_library(context.reply, name, library, with_code);
    ++count;
  }
  context.reply.end_array(mark, count);
}

// FUNCTION LOAD [REPLACE] function-code
void function_load_command(CommandContext& context) {
  const resp::Arguments options = context.arguments.subspan(2, context.arguments.size() - 3);
  for (const std::string_view option : options) {
    if (!is_word(option, "REPLACE"))
      return context.reply.error(base::concat("ERR Unknown option given: ", option));
  }
  const std::string code = base::copy_of_long(context.arguments.back());
  const absl::StatusOr<std::string> name = name_of_library(code);
  if (!name.ok()) return reply_script_error(context, name.status());
  Libraries& libraries = libraries_of(context);
  if (options.empty() && libraries.all().contains(*name)) {
    return context.reply.error(base::concat("ERR Library '", *name, "' already exists"));
  }
  const absl::Status status = libraries.add(context, {&code, 1}, Libraries::Policy::kReplace);
  if (!status.ok()) return reply_script_error(context, status);
  context.reply.bulk(*name);
}

// FUNCTION RESTORE serialized-value [FLUSH | APPEND | REPLACE]
void function_restore_command(CommandContext& context) {
  if (context.arguments.size() > 4) return reply_subcommand_syntax(context);
  const std::string_view word = context.arguments.size() == 4 ? context.arguments[3] : "APPEND";
  auto policy = Libraries::Policy::kAppend;
  if (is_word(word, "FLUSH")) {
    policy = Libraries::Policy::kFlush;
  } else if (is_word(word, "REPLACE")) {
    policy = Libraries::Policy::kReplace;
  } else if (!is_word(word, "APPEND")) {
    return context.reply.error(
        "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
  }
  std::vector<std::string> codes;
  absl::Status status =
      storage::load_libraries(context.arguments[2], context.keys.room_in_record(), codes);
  if (absl::IsInvalidArgument(status))
    return context.reply.error("ERR DUMP payload version or checksum are wrong");
  if (!status.ok()) return context.reply.error(base::concat("ERR ", status.message()));
  status = libraries_of(context).add(context, codes, policy);
  if (!status.ok()) return reply_script_error(context, status);
  context.reply.ok();
}

// FUNCTION STATS
void function_stats_command(CommandContext& context) {
  Scripts& scripts = Scripts::of(context.node);
  resp::ReplyWriter& reply = context.reply;
  ScriptRun* run = scripts.running();
  if (run == nullptr && pass_on_to_busy_leader(context)) return;
  if (run != nullptr && !run->is_function()) return reply.error(scripts.busy_error().text());
  reply.map(2);
  reply.bulk("running_script");
  describe_running_function(reply, run);
  reply.bulk("engines");
  reply.map(1);
  reply.bulk("LUA");
  reply.map(2);
  reply_field(reply, "libraries_count", static_cast<int64_t>(scripts.libraries().all().size()));
  reply_field(reply, "functions_count", static_cast<int64_t>(scripts.libraries().function_count()));
}

}  // namespace kvorum::server
