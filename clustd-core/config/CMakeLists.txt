add_library(clustd_config STATIC addresses.cpp anti_affinity.cpp certificates.cpp config_checks.cpp config_differences.cpp config_keys.cpp config_loader.cpp config_text.cpp
    find_self.cpp rejected_values.cpp hidden_secrets.cpp host.cpp host_record.cpp instance.cpp listed_files.cpp machine_entry.cpp stored_machine_id.cpp read_cluster.cpp read_etcd.cpp read_http.cpp read_notify.cpp read_operation.cpp
    read_preference.cpp resolved_values.cpp resource_conflicts.cpp shared_targets.cpp unstated_risks.cpp)
target_link_libraries(clustd_config PUBLIC clustd_etcd clustd_drivers clustd_driver_network clustd_election clustd_yaml clustd_util Qt6::Core PRIVATE Qt6::Network)
clustd_qt_target(clustd_config WITHOUT_MOC)
