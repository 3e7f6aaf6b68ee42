# The steps that init, join, leave and apply take on a host. This library prints nothing and parses no command line.
add_library(clustd_provisioning STATIC
    added_drivers.cpp
    check_choice.cpp
    cluster_dissolution.cpp
    daemon_access.cpp
    deferred_signals.cpp
    departure.cpp
    differences.cpp
    driver_checks.cpp
    driver_hooks.cpp
    config_apply_session.cpp
    file_choice.cpp
    founder.cpp
    give_back.cpp
    host_setup.cpp
    invitations.cpp
    join_decisions.cpp
    join_notes.cpp
    join_request.cpp
    keepalived.cpp
    keepalived_migration.cpp
    keepalived_parser.cpp
    keepalived_restart_policy.cpp
    listening_ports.cpp
    membership.cpp
    neighbours.cpp
    new_cluster.cpp
    new_config_file.cpp
    own_address.cpp
    preflight_choice.cpp
    programs.cpp
    rollout.cpp
    round_trips.cpp
    secret_removal.cpp
    service_ports.cpp
    service_review.cpp
    service_takeover.cpp
    ssh_command.cpp
    start_gates.cpp
    sync_machine.cpp
    sync_receiver.cpp
    sync_services.cpp
    sync_target.cpp
    system_unit.cpp
    unfinished.cpp
    unit_sandbox.cpp
    unit_usage.cpp
    web_page.cpp)
target_include_directories(clustd_provisioning PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/..)
target_link_libraries(clustd_provisioning PUBLIC clustd_config clustd_control clustd_runner Qt6::Network
    PRIVATE clustd_crypto clustd_driver_checks clustd_driver_systemd clustd_driver_vip clustd_drivers clustd_socket_table)
clustd_qt_target(clustd_provisioning WITHOUT_MOC)
