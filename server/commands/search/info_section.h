// INFO search. Belongs to the loop.
#pragma once

#include "server/engine/stats/info_lines.h"

namespace kvorum::server {

class Node;

void write_search_section(Node& node, InfoLines& lines);

}  // namespace kvorum::server
