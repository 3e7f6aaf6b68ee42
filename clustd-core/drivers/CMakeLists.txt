# contract: what every type has. processes: for those that run commands. checks: whether a service works. network: for those that ask servers. A folder
# for each type. Here: the table of types, the file's `drivers:`, and the chain that starts them in order.
add_subdirectory(contract)
add_subdirectory(processes)
add_subdirectory(checks)
add_subdirectory(network)
add_subdirectory(exec)
add_subdirectory(app)
add_subdirectory(check_only)
add_subdirectory(systemd)
add_subdirectory(webhook)
add_subdirectory(dns)
add_subdirectory(ocf)
add_subdirectory(vip)
add_subdirectory(postgresql)
add_subdirectory(pgbouncer)
add_subdirectory(container)

add_library(clustd_drivers STATIC driver_factory.cpp driver_types.cpp read_drivers.cpp
    chain/check_history.cpp chain/driver_chain.cpp chain/driver_chain_fence.cpp chain/driver_chain_stop.cpp chain/driver_changes.cpp chain/driver_list.cpp chain/fence_plan_of.cpp chain/former_run.cpp
    chain/health_check.cpp chain/machine_drivers.cpp chain/machine_examination.cpp chain/machine_mount_use.cpp chain/machine_orders.cpp chain/machine_reload.cpp chain/machine_reports.cpp
    chain/machine_suspension.cpp chain/managed_driver.cpp chain/mount_freeing.cpp chain/mount_watch.cpp chain/preflight_command.cpp chain/readiness.cpp chain/suspension.cpp)
target_link_libraries(clustd_drivers PUBLIC clustd_driver_contract PRIVATE clustd_driver_checks clustd_host_lookup Qt6::Network
    clustd_driver_check_only clustd_driver_exec clustd_driver_webhook clustd_driver_dns clustd_driver_ocf clustd_driver_app clustd_driver_postgresql clustd_driver_pgbouncer clustd_driver_container clustd_driver_vip clustd_driver_systemd)
clustd_qt_target(clustd_drivers)
