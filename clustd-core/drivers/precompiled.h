#pragma once

// The precompiled header of the drivers and of the layers above them. The variants in the driver
// contract take longer to parse than all of Qt Core.
#include "drivers/contract/driver.h"
#include "drivers/contract/driver_type.h"
#include "util/precompiled.h"
