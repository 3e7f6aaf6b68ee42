add_subdirectory(rules)

add_library(clustd_driver_systemd STATIC clean_up.cpp docker_unit.cpp package_work.cpp shutdown_order.cpp stop_command.cpp systemd_bus.cpp systemd_driver.cpp
    systemd_driver_actions.cpp systemd_driver_reports.cpp unit_control.cpp
    systemd_examination.cpp systemd_type.cpp timer_watch.cpp unit_names.cpp unit_reason.cpp unit_state.cpp
    freeze_obstacle.cpp frozen_unit.cpp gate_drop_in.cpp gated_parts.cpp gated_unit.cpp dependent_unit_watch.cpp systemd_driver_suspension.cpp systemd_provisioning.cpp wrapper_unit.cpp unit_needs.cpp
    unstarted_parts.cpp)
target_link_libraries(clustd_driver_systemd PUBLIC clustd_unit_rules clustd_driver_checks Qt6::DBus)
clustd_qt_target(clustd_driver_systemd)
