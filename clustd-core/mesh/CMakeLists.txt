# All links of a machine; sees neither the node nor the election's engine.
add_library(clustd_mesh STATIC client_limit.cpp dial_slots.cpp mesh.cpp mesh_alarms.cpp mesh_dialing.cpp mesh_links.cpp
    mesh_redialing.cpp mesh_scheduling.cpp mesh_strangers.cpp roster.cpp secret_keys.cpp)
target_link_libraries(clustd_mesh PUBLIC clustd_link)
clustd_qt_target(clustd_mesh)
