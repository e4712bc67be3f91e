// Sections of INFO: those about this node. Belongs to the loop.
#pragma once

#include "server/engine/stats/info_lines.h"

namespace kvorum::server {

class Node;

void write_server_section(Node& node, InfoLines& lines);
void write_clients_section(Node& node, InfoLines& lines);
void write_memory_section(Node& node, InfoLines& lines);
void write_persistence_section(Node& node, InfoLines& lines);
void write_stats_section(Node& node, InfoLines& lines);
void write_cpu_section(Node& node, InfoLines& lines);
void write_tls_section(Node& node, InfoLines& lines);
void write_commandstats_section(Node& node, InfoLines& lines);
void write_errorstats_section(Node& node, InfoLines& lines);
void write_latencystats_section(Node& node, InfoLines& lines);
void write_keyspace_section(Node& node, InfoLines& lines);
void write_keysizes_section(Node& node, InfoLines& lines);

}  // namespace kvorum::server
