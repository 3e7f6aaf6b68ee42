add_library(clustd_driver_postgresql STATIC wal_archive_directories.cpp control_data.cpp base_backup_job.cpp persistent_replication_state.cpp base_backup_directories.cpp replica_repair.cpp data_directory.cpp
    data_generation.cpp data_stamp.cpp data_volumes.cpp postgresql_absent_data.cpp
    disk_probe.cpp standby_slots_updater.cpp postgresql_driver.cpp postgresql_health.cpp database_state.cpp postgresql_primary.cpp follower.cpp
    postgresql_start.cpp postgresql_type.cpp primary_settings_sync.cpp psql_session.cpp wal_replay_unblocker.cpp replica_lag_monitor.cpp database_role_maintainer.cpp rewind_run.cpp
    data_location.cpp password_file.cpp database_entries.cpp settings_monitor.cpp settings_trial.cpp settings_validator.cpp
    server_config.cpp untrusted_files.cpp server_options.cpp server_parameters.cpp installation_locator.cpp server_health_monitor.cpp shutdown_stall_monitor.cpp third_party_slot_monitor.cpp
    monitoring_queries.cpp query.cpp replication_queries.cpp synchronous_standbys.cpp wal_end.cpp write_history.cpp
    failover_slot_monitor.cpp server_processes.cpp
    commit_acknowledgements.cpp commit_mark.cpp commit_protection.cpp
    connection_probe.cpp crash_recovery_monitor.cpp postmaster_watch.cpp recovery_progress.cpp
    alarm_source.h sql_session.h action_queue.cpp aged_commits.cpp local_server.cpp access_rules.cpp local_database.cpp postgresql_provisioning.cpp standalone_server.cpp
    aside_directory.cpp follower_decision.cpp follower_repair.cpp follower_stream.cpp master_probe.cpp network_exposure.cpp server_log_keeper.cpp server_log_location.cpp server_units.cpp socket_directories.cpp unit_definition.cpp user_directory.cpp)
target_link_libraries(clustd_driver_postgresql PUBLIC clustd_driver_exec PRIVATE Qt6::Network)
clustd_qt_target(clustd_driver_postgresql)
clustd_driver_drop_in(clustd_driver_postgresql resources/systemd/postgresql.conf)

set(reload_source ${PROJECT_SOURCE_DIR}/resources/systemd/postgresql.service.d/clustd.conf)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${reload_source})
file(READ ${reload_source} reload_text)
configure_file(reload_drop_in.h.in reload_drop_in.h @ONLY)
