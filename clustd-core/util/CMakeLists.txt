# Std and POSIX only: what the guard and the election may see.
add_library(clustd_std STATIC capability.cpp clock.cpp assert.cpp event_kind.cpp interfaces.cpp ip_prefix.cpp journal_stream.cpp control_characters.cpp priority.cpp process_start.cpp route_socket.cpp release_startup_memory.cpp trusted_path.cpp)
target_include_directories(clustd_std PUBLIC ${CMAKE_SOURCE_DIR}/clustd-core)
target_link_libraries(clustd_std PRIVATE clustd_warnings)

# With Qt Core: errors and logging for people.
add_library(clustd_util STATIC ipv6_brackets.cpp error.cpp expiry.cpp log_categories.cpp secret_form.cpp trusted_file.cpp escaped_text.cpp duration_text.cpp words.cpp
    mount_table.cpp process_stat.cpp read_file.cpp replace_file.cpp run_to_end.cpp manual_path.cpp threads.cpp)
target_link_libraries(clustd_util PUBLIC clustd_std Qt6::Core)
clustd_qt_target(clustd_util WITHOUT_MOC)

# Separate targets, so that clustd_util does not need Qt Network.
add_library(clustd_socket_table STATIC socket_table.cpp)
target_link_libraries(clustd_socket_table PUBLIC clustd_util Qt6::Network)
clustd_qt_target(clustd_socket_table WITHOUT_MOC)
add_library(clustd_host_lookup STATIC host_lookup.cpp)
target_link_libraries(clustd_host_lookup PUBLIC clustd_util Qt6::Network)
clustd_qt_target(clustd_host_lookup WITHOUT_MOC)

# A separate target, so that a new commit recompiles a single line.
set(commit_source ${CMAKE_CURRENT_BINARY_DIR}/build_commit.cpp)
add_custom_target(clustd_commit_source BYPRODUCTS ${commit_source} COMMENT "Reading the commit" VERBATIM
    COMMAND ${CMAKE_COMMAND} -DOUTPUT=${commit_source} -P ${CMAKE_SOURCE_DIR}/resources/cmake/WriteCommit.cmake)
add_library(clustd_commit STATIC ${commit_source})
add_dependencies(clustd_commit clustd_commit_source)
target_include_directories(clustd_commit PUBLIC ${CMAKE_SOURCE_DIR}/clustd-core)
