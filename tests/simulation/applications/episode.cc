#include "tests/simulation/applications/episode.h"

#include <map>

#include "base/text.h"

namespace kvorum::simulation::applications {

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
  for (const auto& [at_us, line] : lines) text += base::concat("\n  ", at_us - begin_us, line);
  return text;
}

}  // namespace kvorum::simulation::applications
