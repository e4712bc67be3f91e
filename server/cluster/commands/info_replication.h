// Sections of INFO about the cluster. Belongs to the loop.
#pragma once

#include <span>

#include "server/engine/stats/info_lines.h"

namespace kvorum::server {

class Node;

struct FollowerView;

// The two halves of INFO replication. External `replicas` are listed after the followers.
void write_role(Node& node, InfoLines& lines);
void write_replicas(Node& node, std::span<const FollowerView> replicas, InfoLines& lines);
void write_quorum_section(Node& node, InfoLines& lines);

}  // namespace kvorum::server
