add_library(clustd_driver_vip STATIC announcer.cpp forwarding_rules.cpp listening_sockets.cpp port_watch.cpp service_port.cpp
    neighbour_packets.cpp vip_driver.cpp vip_interface.cpp vip_type.cpp
    vip_provisioning.cpp interface_choice.cpp
    clients/client_tracker.cpp clients/client_waker.cpp clients/client_worker.cpp clients/connection_refuser.cpp clients/connection_scanner.cpp
    clients/held_addresses.cpp clients/nat_connections.cpp clients/segment_sender.cpp clients/segment_tap.cpp
    clients/connection_record.cpp clients/tcp_connection.cpp clients/tcp_segment.cpp clients/tcp_sockets.cpp
    drain/connection_judge.cpp drain/service_settings.cpp
    drain/drain_footprint.cpp drain/drain_key.cpp drain/drain_rules.cpp drain/drains.cpp drain/incoming_drain.cpp drain/outgoing_drain.cpp)
target_link_libraries(clustd_driver_vip PUBLIC clustd_driver_contract Qt6::Network)
clustd_qt_target(clustd_driver_vip)
clustd_driver_drop_in(clustd_driver_vip resources/systemd/vip.conf)
