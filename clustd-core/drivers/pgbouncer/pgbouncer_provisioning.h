#pragma once

namespace clustd::drivers {

class TypeProvisioning;

/// The hooks that resume PgBouncer when the cluster is dissolved, because no next master does.
[[nodiscard]] const TypeProvisioning &pgbouncerProvisioning();

} // namespace clustd::drivers
