add_library(clustd_driver_postgresql STATIC
    config/installation_locator.cpp
    config/private_file.cpp
    config/server_certificate.cpp
    config/server_config.cpp
    config/tls_settings.cpp
    config/untrusted_files.cpp
    config/user_directory.cpp
    config/wal_archive_directories.cpp
    files/access_rules.cpp
    files/alarm_source.h
    files/aside_directory.cpp
    files/base_backup_directories.cpp
    files/commit_mark.cpp
    files/control_data.cpp
    files/data_directory.cpp
    files/data_generation.cpp
    files/data_location.cpp
    files/data_stamp.cpp
    files/data_volumes.cpp
    files/database_entries.cpp
    files/disk_probe.cpp
    files/persistent_replication_state.cpp
    files/server_log_location.cpp
    files/wal_end.cpp
    files/write_history.cpp
    sql/monitoring_queries.cpp
    sql/psql_session.cpp
    sql/query.cpp
    sql/replication_queries.cpp
    sql/sql_session.h
    server/action_queue.cpp
    server/connection_probe.cpp
    server/database_state.cpp
    server/local_server.cpp
    server/postmaster_watch.cpp
    server/recovery_progress.cpp
    server/server_log_keeper.cpp
    server/server_options.cpp
    server/server_parameters.cpp
    server/server_processes.cpp
    server/server_units.cpp
    server/settings_monitor.cpp
    server/settings_trial.cpp
    server/settings_validator.cpp
    server/socket_directories.cpp
    server/standalone_server.cpp
    server/unit_definition.cpp
    monitors/crash_recovery_monitor.cpp
    monitors/failover_slot_monitor.cpp
    monitors/replica_lag_monitor.cpp
    monitors/server_health_monitor.cpp
    monitors/shutdown_stall_monitor.cpp
    monitors/third_party_slot_monitor.cpp
    primary/aged_commits.cpp
    primary/commit_acknowledgements.cpp
    primary/commit_protection.cpp
    primary/database_role_maintainer.cpp
    primary/primary_settings_sync.cpp
    primary/standby_slots_updater.cpp
    primary/synchronous_standbys.cpp
    replica/base_backup_job.cpp
    replica/follower.cpp
    replica/follower_decision.cpp
    replica/follower_repair.cpp
    replica/follower_stream.cpp
    replica/master_probe.cpp
    replica/replica_repair.cpp
    replica/rewind_run.cpp
    replica/wal_replay_unblocker.cpp
    setup/listen_addresses.cpp
    setup/local_database.cpp
    setup/network_exposure.cpp
    setup/postgresql_provisioning.cpp
    postgresql_absent_data.cpp
    postgresql_driver.cpp
    postgresql_health.cpp
    postgresql_primary.cpp
    postgresql_start.cpp
    postgresql_type.cpp)
target_link_libraries(clustd_driver_postgresql PUBLIC clustd_driver_exec PRIVATE Qt6::Network OpenSSL::Crypto)
clustd_qt_target(clustd_driver_postgresql)
clustd_driver_drop_in(clustd_driver_postgresql resources/systemd/postgresql.conf)

set(reload_source ${PROJECT_SOURCE_DIR}/resources/systemd/postgresql.service.d/clustd.conf)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${reload_source})
file(READ ${reload_source} reload_text)
configure_file(setup/reload_drop_in.h.in reload_drop_in.h @ONLY)
