# The process that runs the services, with root's rights, and what it and the daemon say to each other.
add_library(clustd_runner_line STATIC packet_socket.cpp packets.cpp)
target_link_libraries(clustd_runner_line PUBLIC clustd_mastership clustd_notify)
clustd_qt_target(clustd_runner_line)

add_library(clustd_runner STATIC
    admissions.cpp
    config_revision.cpp
    daemon_line.cpp
    guard_port.cpp
    known_machines.cpp
    notify_host.cpp
    replication_password.cpp
    service_control.cpp
    service_suspension.cpp
    services_host.cpp
    start_gate.cpp
    start_gate_rules.cpp
    storage_host.cpp)
target_link_libraries(clustd_runner PUBLIC clustd_runner_line clustd_config clustd_drivers clustd_files clustd_guard clustd_storage PRIVATE clustd_driver_systemd OpenSSL::Crypto)
clustd_qt_target(clustd_runner)

# The daemon's end, which has no rights.
add_library(clustd_remote STATIC
    remote/remote_sender.cpp
    remote/remote_services.cpp
    remote/remote_store.cpp
    remote/runner_line.cpp)
target_link_libraries(clustd_remote PUBLIC clustd_runner_line clustd_storage)
clustd_qt_target(clustd_remote)
