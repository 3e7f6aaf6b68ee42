# The register on etcd: knows what the election asks of a register, and nothing else of it.
add_library(clustd_etcd STATIC access.cpp capacity.cpp etcd_register.cpp gateway.cpp members.cpp presence.cpp question.cpp server_address.cpp server_state.cpp servers.cpp trouble.cpp values.cpp watch.cpp)
target_link_libraries(clustd_etcd PUBLIC clustd_election clustd_util Qt6::Network PRIVATE clustd_host_lookup OpenSSL::Crypto)
clustd_qt_target(clustd_etcd)
