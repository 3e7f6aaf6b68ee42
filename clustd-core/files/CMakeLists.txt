# Compares and copies the paths that the drivers list in `files`.
add_library(clustd_files STATIC file_access.cpp file_digests.cpp file_installer.cpp file_monitor.cpp file_scanner.cpp file_state.cpp sync_plan.cpp sync_store.cpp)
target_link_libraries(clustd_files PUBLIC clustd_config clustd_control_api PRIVATE clustd_crypto)
clustd_qt_target(clustd_files WITHOUT_MOC)
