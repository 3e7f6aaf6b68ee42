add_library(clustd_driver_container STATIC compose_project.cpp container.cpp container_driver.cpp container_preflight.cpp container_requirements.cpp container_processes.cpp container_records.cpp container_type.cpp docker.cpp docker_command.cpp docker_events.cpp docker_making.cpp original_restart_policies.cpp
    container_inventory.cpp container_provisioning.cpp rules/container_rules.cpp rules/decide.cpp rules/health.cpp container_updates.cpp update_watch.cpp docker_variables.cpp service_hashes.cpp)
target_link_libraries(clustd_driver_container PUBLIC clustd_driver_systemd PRIVATE clustd_socket_table Qt6::Network)
clustd_qt_target(clustd_driver_container)
clustd_driver_drop_in(clustd_driver_container resources/systemd/container.conf)
