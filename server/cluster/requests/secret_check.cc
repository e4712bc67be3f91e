#include "server/cluster/requests/secret_check.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "server/cluster/links/challenge.h"

namespace kvorum::server {

using storage::NodeId;

void SecretCheck::tick() {
  if (std::exchange(options_changed_, false)) review_secrets();
  for (auto row = questions_.begin(); row != questions_.end();) {
    const Question& question = row->second;
    if (!question.call->over() && clock_.patience_us() < question.deadline_us) {
      ++row;
      continue;
    }
    if (!is_proven(question)) disconnect(row->first);
    row = questions_.erase(row);
  }
}

void SecretCheck::review_secrets() {
  const Secrets before = std::exchange(secrets_, cluster_secrets(options_));
  if (secrets_ != before && secrets_.size() > 1) {
    host_.log(LogLevel::kWarning,
              "the previous cluster secret is still valid, for ten minutes. If you have set "
              "cluster-previous-secret yourself, clear it when all nodes have the new secret");
  }
  if (!any_withdrawn(before, secrets_)) return;
  sessions_.close_where([this](NodeId node) { return !cluster_.links().contains(node); });
  for (const auto& row : cluster_.links()) {
    const NodeId node = row.first;
    if (cluster_.ready_link(node) == nullptr) {
      disconnect(node);
      continue;
    }
    Question& question = questions_[node];
    question.nonce = peer::draw_nonce(host_);
    question.deadline_us = clock_.patience_us() + 1000 * options_.write_timeout_ms;
    const std::string_view words[] = {peer::kProveAgain, question.nonce};
    question.call = requests_.ask(node, words, resp::Protocol::kResp2);
  }
}

// The request went over our connection and the answer over the peer's, so one proof covers both.
bool SecretCheck::is_proven(const Question& question) const {
  const std::string reply = question.call->reply.value_or("");
  return std::ranges::any_of(secrets_, [&](const std::string& secret) {
    return reply.find(peer::repeated_proof(secret, question.nonce, question.call->to,
                                           cluster_.identity().node)) != std::string::npos;
  });
}

void SecretCheck::disconnect(NodeId node) {
  sessions_.close_where([node](NodeId each) { return each == node; });
  const auto link = cluster_.links().find(node);
  if (link != cluster_.links().end())
    link->second->reconnect(
        "it has not proved that it knows the current cluster-secret; reconnecting. If that fails, "
        "give it the new secret");
}

}  // namespace kvorum::server
