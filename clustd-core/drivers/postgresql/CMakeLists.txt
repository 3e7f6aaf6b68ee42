add_library(clustd_driver_postgresql STATIC backup_places.cpp control_data.cpp copy_fetch.cpp copy_memory.cpp copy_places.cpp copy_repair.cpp data_folder.cpp
    disk_probe.cpp failover_slots.cpp postgresql_driver.cpp postgresql_health.cpp postgresql_position.cpp postgresql_primary.cpp postgresql_replica.cpp
    postgresql_start.cpp postgresql_type.cpp primary_settings.cpp psql_session.cpp replay_watch.cpp replica_watch.cpp replication_role.cpp saved_wal.cpp
    server_config.cpp owner_files.cpp server_options.cpp server_parameters.cpp server_places.cpp server_watch.cpp shutdown_watch.cpp slot_watch.cpp
    monitoring_queries.cpp query.cpp replication_queries.cpp synchronous_standbys.cpp wal_end.cpp write_history.cpp
    access_rules.cpp local_database.cpp postgresql_provisioning.cpp)
target_link_libraries(clustd_driver_postgresql PUBLIC clustd_driver_exec)
clustd_qt_target(clustd_driver_postgresql)
clustd_driver_drop_in(clustd_driver_postgresql resources/systemd/postgresql.conf)
