# No Qt target is linked here on purpose, so that the decisions stay pure.
set(unit_rules_sources decide.cpp unit_rules.cpp)
add_library(clustd_unit_rules STATIC ${unit_rules_sources})
target_link_libraries(clustd_unit_rules PUBLIC clustd_std PRIVATE clustd_warnings)

# The same with the faults of mutation.h switchable, for the model test alone.
add_library(clustd_unit_rules_mutable STATIC EXCLUDE_FROM_ALL ${unit_rules_sources})
target_compile_definitions(clustd_unit_rules_mutable PUBLIC CLUSTD_MUTATIONS)
target_link_libraries(clustd_unit_rules_mutable PUBLIC clustd_std PRIVATE clustd_warnings)
