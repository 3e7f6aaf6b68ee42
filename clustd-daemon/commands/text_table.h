#pragma once

#include "control/text_table.h"
#include "util/escaped_text.h"

namespace clustd::daemon {

using control::textTable;

} // namespace clustd::daemon
