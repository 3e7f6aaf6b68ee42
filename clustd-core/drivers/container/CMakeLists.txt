add_library(clustd_driver_container STATIC compose_project.cpp container.cpp container_driver.cpp container_examination.cpp container_needs.cpp container_processes.cpp container_stop.cpp container_type.cpp container_watch.cpp docker.cpp docker_command.cpp docker_events.cpp docker_making.cpp restart_policies.cpp
    container_provisioning.cpp)
target_link_libraries(clustd_driver_container PUBLIC clustd_driver_systemd PRIVATE Qt6::Network)
clustd_qt_target(clustd_driver_container)
clustd_driver_drop_in(clustd_driver_container resources/systemd/container.conf)
