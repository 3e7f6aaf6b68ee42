# The policy of the role, pure as the election: no Qt target is linked here on purpose.
set(policy_sources check_back_off.cpp check_rules.cpp crash_recovery_wait.cpp failback.cpp hand_over_back_off.cpp mastership_policy.cpp rejected_check.cpp service_watch.cpp)
add_library(clustd_policy STATIC ${policy_sources})
target_link_libraries(clustd_policy PUBLIC clustd_election PRIVATE clustd_warnings)

# The same with the deviations of election/mutation.h switchable, for the simulator alone.
add_library(clustd_policy_mutable STATIC EXCLUDE_FROM_ALL ${policy_sources})
target_link_libraries(clustd_policy_mutable PUBLIC clustd_election_mutable PRIVATE clustd_warnings)

# This machine as master: its election, its service, and when the role leaves it.
add_library(clustd_mastership STATIC
    election_loop.cpp
    hand_overs.cpp
    policy_loop.cpp
    services.h
    switchover_order.cpp)
target_link_libraries(clustd_mastership PUBLIC clustd_policy clustd_serving clustd_driver_contract)
clustd_qt_target(clustd_mastership)
