# One binary: the daemon and its command line. Links no Gui.
configure_file(version.h.in ${CMAKE_CURRENT_BINARY_DIR}/version.h @ONLY)
add_subdirectory(provisioning)

# The runner, which runs as root, and the code that it shares with the daemon and the commands.
add_library(clustd_root_process STATIC
    former_state.cpp
    logging.cpp
    plan_directory.cpp
    process_tree.cpp
    signal_watcher.cpp
    runner/config_reader.cpp
    runner/control_socket.cpp
    runner/daemon_process.cpp
    runner/http_ports.cpp
    runner/instance_conflicts.cpp
    runner/kept_config.cpp
    runner/machine_list.cpp
    runner/master_flag.cpp
    runner/other_instances.cpp
    runner/renewal.cpp
    runner/renewed_files.cpp
    runner/runner.cpp
    runner/service_manager.cpp)
target_include_directories(clustd_root_process PUBLIC ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(clustd_root_process PUBLIC clustd_runner clustd_config clustd_control clustd_guard clustd_http clustd_util Qt6::Core
    PRIVATE clustd_crypto OpenSSL::Crypto)
clustd_qt_target(clustd_root_process)

# A static library may leave symbols undefined, and the clustd executable would resolve them. This program links all of the runner without the
# commands and provisioning, so the build fails if the runner calls either. It is never run or installed.
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/root_link_check.cpp CONTENT "int main() { }\n")
add_executable(clustd_root_link_check ${CMAKE_CURRENT_BINARY_DIR}/root_link_check.cpp)
target_link_libraries(clustd_root_link_check PRIVATE clustd_warnings -Wl,--no-gc-sections,--whole-archive clustd_root_process -Wl,--no-whole-archive)
set_target_properties(clustd_root_link_check PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})

# The daemon process and the commands: everything else but main(), so that tests can link it.
add_library(clustd_daemon STATIC
    arguments.cpp
    command_line.cpp
    command_suggestion.cpp
    daemon.cpp
    demo/cluster_watch.cpp
    demo/demo.cpp
    demo/demo_board.cpp
    demo/demo_cluster.cpp
    demo/demo_monitor.cpp
    demo/demo_service.cpp
    demo/demo_story.cpp
    demo/keeper.cpp
    demo/relays.cpp
    demo/service_runs.cpp
    demo/service_probe.cpp
    output.cpp
    process_context.cpp
    reader_watch.cpp
    runner/remote_config.cpp
    terminal.cpp
    commands/check.cpp
    commands/command_table.cpp
    commands/database_access.cpp
    commands/demo.cpp
    commands/fence.cpp
    commands/fence_unit.cpp
    commands/gate.cpp
    commands/gate_open.cpp
    commands/keygen.cpp
    commands/load_config.cpp
    commands/run.cpp
    commands/own_daemon.cpp
    commands/own_gate.cpp
    commands/own_guard.cpp
    commands/stop.cpp
    commands/token.cpp
    selected_instance.cpp)
target_include_directories(clustd_daemon PUBLIC ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(clustd_daemon PUBLIC clustd_root_process clustd_provisioning clustd_node clustd_remote clustd_runner clustd_config clustd_guard clustd_util Qt6::Core PRIVATE clustd_crypto OpenSSL::Crypto)
include(commands/control.cmake)
clustd_qt_target(clustd_daemon)

add_executable(clustd main.cpp)
target_link_libraries(clustd PRIVATE clustd_daemon)
add_dependencies(clustd clustd_root_link_check)
# Nothing is left to be looked up when a guard fences, or a child is about to start a service.
target_link_options(clustd PRIVATE LINKER:-z,now)
clustd_qt_target(clustd WITHOUT_MOC)
include(GNUInstallDirs)
install(TARGETS clustd RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT daemon)
