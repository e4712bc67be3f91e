#include "server/engine/options/option_row.h"

namespace kvorum::server {

std::vector<OptionRow> tls_rows() { return {}; }

}  // namespace kvorum::server
