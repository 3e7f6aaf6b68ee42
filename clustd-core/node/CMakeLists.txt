# One machine: the components that know one thing each, and the node that makes and joins them.
add_library(clustd_node STATIC
    alarms.cpp
    approvals.cpp
    membership_requests.cpp
    cluster_plan.cpp
    delay_record.cpp
    lookout.cpp
    reach.cpp
    disk_health.cpp
    driver_rollout.cpp
    etcd_fleet.cpp
    event_log.cpp
    failure_memory.cpp
    file_orders.cpp
    peer_detail.cpp
    http_front.cpp
    joining.cpp
    kept_settings.cpp
    missed_apply.cpp
    near_miss.cpp
    peers.cpp
    node.cpp
    node_wiring.cpp
    components.cpp
    pause_orders.cpp
    cluster_view.cpp
    explanations.cpp
    replication_topology.cpp
    requests.cpp
    role_change.cpp
    role_history.cpp
    role_orders.cpp
    own_machine.cpp
    status_sender.cpp
    suitability.cpp)
target_link_libraries(clustd_node PUBLIC clustd_control clustd_etcd clustd_http clustd_mastership clustd_notify clustd_serving clustd_storage clustd_mesh)
clustd_qt_target(clustd_node)
