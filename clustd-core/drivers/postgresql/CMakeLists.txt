add_library(clustd_driver_postgresql STATIC synchronous_standbys.cpp control_data.cpp copy_fetch.cpp copy_memory.cpp copy_places.cpp copy_repair.cpp data_folder.cpp postgresql_driver.cpp
    postgresql_position.cpp postgresql_primary.cpp postgresql_replica.cpp postgresql_start.cpp postgresql_type.cpp psql_session.cpp replica_watch.cpp
    server_config.cpp server_options.cpp server_parameters.cpp server_places.cpp server_watch.cpp wal_end.cpp saved_wal.cpp write_history.cpp)
target_link_libraries(clustd_driver_postgresql PUBLIC clustd_driver_exec)
clustd_qt_target(clustd_driver_postgresql)
