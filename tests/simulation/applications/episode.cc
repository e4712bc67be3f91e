#include "tests/simulation/applications/episode.h"

#include <algorithm>
#include <map>

#include "base/text.h"

namespace kvorum::simulation::applications {

std::optional<Message> message_of(const Request& request) {
  const Words& words = request.commands.back();
  if (words[0] == "PUBLISH") return Message{words[1], words[2]};
  if (words[0] == "EVAL" && words[1] == kAnnounceScript) return Message{words[4], words[5]};
  return std::nullopt;
}

std::optional<size_t> connection_named(const Words& words, const char* subcommand) {
  if (words[0] != "CLIENT" || words[1] != subcommand) return std::nullopt;
  return base::parse_integer<size_t>(words[3]);
}

bool has_uncertain_message(const Call& call) {
  const auto always_writes = [](const Words& words) {
    return words[0] == "SET" || words[0] == "INCR" || words[0] == "RPUSH" || words[0] == "EVAL";
  };
  return !call.answered() && message_of(call.request).has_value() &&
         std::ranges::none_of(call.request.commands, always_writes);
}

bool is_absent(const Episode& episode, const Call& call, int64_t from_us, int64_t to_us) {
  const uint32_t node = episode.connections[call.request.connection].node;
  return std::ranges::any_of(episode.absences, [&](const Absence& absence) {
    return absence.node == node && absence.from_us <= from_us && to_us <= absence.to_us;
  });
}

std::string describe(const Request& request) {
  std::string text = request.transaction ? "MULTI" : "";
  for (const Words& words : request.commands) {
    if (request.transaction) text += ";";
    for (const std::string& word : words) text += base::concat(text.empty() ? "" : " ", word);
  }
  return request.transaction ? text + "; EXEC" : text;
}

std::string describe(const Episode& episode, int64_t begin_us) {
  constexpr const char* kEnds[] = {"", ", closed by the server", ", lost"};
  std::string text;
  std::multimap<int64_t, std::string> lines;
  for (const Call& call : episode.calls) {
    const bool unknown = call.outcome == Call::Outcome::kUnknown;
    lines.emplace(call.sent_us,
                  base::concat("..", unknown ? "?" : std::to_string(call.answered_us - begin_us),
                               " c", call.request.connection, " ", describe(call.request), " -> ",
                               call.reply.empty() ? "no reply" : call.reply));
  }
  for (size_t i = 0; i < episode.connections.size(); ++i) {
    const ConnectionHistory& connection = episode.connections[i];
    text += base::concat("\n  c", i, ": ", connection.place,
                         kEnds[static_cast<size_t>(connection.end)]);
    for (const Push& push : connection.pushes) {
      lines.emplace(push.arrived_us,
                    base::concat(" c", i, " receives ", push.text, " on ", push.channel));
    }
  }
  for (const Note& note : episode.notes) lines.emplace(note.at_us, " " + note.text);
  for (const Absence& absence : episode.absences) {
    lines.emplace(absence.from_us, base::concat("..", absence.to_us - begin_us, " node ",
                                                absence.node, " is loading or in an outage"));
  }
  for (const auto& [at_us, line] : lines) text += base::concat("\n  ", at_us - begin_us, line);
  return text;
}

}  // namespace kvorum::simulation::applications
