// Sections of INFO about the cluster. Belongs to the loop.
#pragma once

#include "server/engine/stats/info_lines.h"

namespace kvorum::server {

class Node;

void write_replication_section(Node& node, InfoLines& lines);
void write_quorum_section(Node& node, InfoLines& lines);

}  // namespace kvorum::server
