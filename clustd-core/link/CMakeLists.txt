# Who may come in, and who gives way: for every port that is open to strangers.
add_library(clustd_admission STATIC address.cpp admission.cpp)
target_link_libraries(clustd_admission PUBLIC clustd_util Qt6::Core Qt6::Network)
clustd_qt_target(clustd_admission WITHOUT_MOC)

add_library(clustd_link STATIC connection_race.cpp dialer.cpp disconnection.cpp failed_addresses.cpp link.cpp link_handshake.cpp link_progress.cpp listener.cpp local_channel.cpp ping_meter.cpp
    refusal_reports.cpp source_address.cpp tcp_socket.cpp)
target_link_libraries(clustd_link PUBLIC clustd_admission clustd_util clustd_election clustd_crypto clustd_wire Qt6::Core Qt6::Network
    PRIVATE clustd_host_lookup Qt6::WebSockets)
clustd_qt_target(clustd_link)
# The kernel's header and glibc's name the same things.
set_source_files_properties(tcp_socket.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
