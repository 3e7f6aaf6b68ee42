#pragma once

#include "control/printable.h"
#include "control/text_table.h"

namespace clustd::daemon {

using control::printable;
using control::textTable;

} // namespace clustd::daemon
