// Writes Prometheus's text format, version 0.0.4. Any thread.
#pragma once

#include <string>

#include "server/shell/http/sample.h"

namespace kvorum::server {

// Both append to `out`. All series of one metric name must be written by a single call.
void write_prometheus_text(const Sample& sample, std::string& out);
void write_prometheus_text(const Figure& figure, std::string& out);

}  // namespace kvorum::server
