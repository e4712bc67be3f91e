#include "tools/ctl/readiness.h"

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "tools/client/connection.h"

namespace kvorum::ctl {
namespace {

constexpr std::chrono::seconds kReadinessSilence{3};
constexpr int kUsualMetricsPort = 9121, kUsualClientPort = 6379;

absl::Status open_local(client::Connection& connection, int port) {
  client::ServerOptions server;
  server.host = "127.0.0.1";
  server.port = std::to_string(port);
  return client::prefixed(base::concat("port ", port, ": "), connection.open(server));
}

absl::Status ask_metrics_port(client::Connection& connection) {
  constexpr size_t kLongestAnswerBytes = 4096;
  std::string_view request = "GET /ready HTTP/1.0\r\nHost: localhost\r\n\r\n";
  std::string answer;
  absl::Status end;  // the server closes the connection after its answer
  while (end.ok() && answer.size() < kLongestAnswerBytes) {
    end = connection.transfer(request, [&](std::string_view bytes) { answer += bytes; });
  }
  if (answer.empty()) return end;
  if (!answer.starts_with("HTTP/")) return absl::UnavailableError("that is not the metrics port");
  const std::vector<std::string_view> lines = base::split(answer, "\r\n");
  if (lines.front().find(" 200 ") != std::string_view::npos) return absl::OkStatus();
  return absl::UnavailableError(std::string(lines.back()));
}

// It has no password, so NOAUTH is as good as PONG.
absl::Status ask_client_port() {
  client::Connection connection(kReadinessSilence);
  std::vector<resp::Reply> replies;
  absl::Status status = open_local(connection, kUsualClientPort);
  if (status.ok()) status = connection.exchange("PING\r\n", 1, replies);
  if (!status.ok()) return status;
  const std::string& text = replies.front().text;
  if (text == "PONG" || text.starts_with("NOAUTH")) return absl::OkStatus();
  return absl::UnavailableError(base::concat("not ready: ", text));
}

}  // namespace

absl::Status check_readiness(int metrics_port) {
  client::Connection connection(kReadinessSilence);
  absl::Status status =
      open_local(connection, metrics_port != 0 ? metrics_port : kUsualMetricsPort);
  if (status.ok()) return ask_metrics_port(connection);
  return metrics_port == 0 && client::is_down(status) ? ask_client_port() : status;
}

}  // namespace kvorum::ctl
