#pragma once

#include "util/escaped_text.h"

namespace clustd::control {

using clustd::printable;

} // namespace clustd::control
