# The steps that init, join, leave and apply take on a host. This library prints nothing and parses no command line.
foreach(name container vip postgresql)
    set(drop_in ${PROJECT_SOURCE_DIR}/resources/systemd/${name}.conf)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${drop_in})
    string(TOUPPER CLUSTD_${name}_CONF constant)
    file(READ ${drop_in} ${constant})
endforeach()
configure_file(drop_ins.h.in ${CMAKE_CURRENT_BINARY_DIR}/drop_ins.h @ONLY)

add_library(clustd_provisioning STATIC
    access_rules.cpp
    check_choice.cpp
    cluster_end.cpp
    daemon_access.cpp
    deferred_signals.cpp
    departure.cpp
    differences.cpp
    driver_checks.cpp
    file_change.cpp
    give_back.cpp
    host_setup.cpp
    invitations.cpp
    join_notes.cpp
    join_request.cpp
    keepalived.cpp
    keepalived_return.cpp
    listening_ports.cpp
    local_database.cpp
    membership.cpp
    neighbours.cpp
    new_cluster.cpp
    new_config_file.cpp
    programs.cpp
    rollout.cpp
    ssh_command.cpp
    system_unit.cpp
    unfinished.cpp
    web_page.cpp)
target_include_directories(clustd_provisioning PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/.. PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(clustd_provisioning PUBLIC clustd_config clustd_control clustd_runner
    PRIVATE clustd_crypto clustd_driver_checks clustd_driver_postgresql clustd_driver_vip Qt6::Network)
clustd_qt_target(clustd_provisioning WITHOUT_MOC)
