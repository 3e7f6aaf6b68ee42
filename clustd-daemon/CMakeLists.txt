# One binary: the daemon and its command line. Links no Gui.
configure_file(version.h.in ${CMAKE_CURRENT_BINARY_DIR}/version.h @ONLY)
add_subdirectory(provisioning)

# All but main(), so that tests can link it.
add_library(clustd_daemon STATIC
    arguments.cpp
    command_line.cpp
    daemon.cpp
    logging.cpp
    demo/cluster_watch.cpp
    demo/demo.cpp
    demo/demo_board.cpp
    demo/demo_cluster.cpp
    demo/demo_service.cpp
    demo/demo_story.cpp
    demo/keeper.cpp
    demo/relays.cpp
    demo/service_runs.cpp
    demo/service_probe.cpp
    output.cpp
    former_state.cpp
    plan_directory.cpp
    process_context.cpp
    process_tree.cpp
    reader_watch.cpp
    runner/config_reader.cpp
    runner/control_socket.cpp
    runner/daemon_process.cpp
    runner/http_ports.cpp
    runner/kept_config.cpp
    runner/machine_list.cpp
    runner/other_instances.cpp
    runner/remote_config.cpp
    runner/renewal.cpp
    runner/renewed_files.cpp
    runner/runner.cpp
    runner/service_manager.cpp
    signal_watcher.cpp
    terminal.cpp
    commands/check.cpp
    commands/command_table.cpp
    commands/demo.cpp
    commands/fence.cpp
    commands/keygen.cpp
    commands/load_config.cpp
    commands/run.cpp
    commands/own_daemon.cpp
    commands/own_guard.cpp
    commands/stop.cpp
    commands/token.cpp)
target_include_directories(clustd_daemon PUBLIC ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(clustd_daemon PUBLIC clustd_provisioning clustd_node clustd_remote clustd_runner clustd_config clustd_guard clustd_util Qt6::Core PRIVATE clustd_crypto OpenSSL::Crypto)
include(commands/control.cmake)
clustd_qt_target(clustd_daemon)

add_executable(clustd main.cpp)
target_link_libraries(clustd PRIVATE clustd_daemon)
# Nothing is left to be looked up when a guard fences, or a child is about to start a service.
target_link_options(clustd PRIVATE LINKER:-z,now)
clustd_qt_target(clustd WITHOUT_MOC)
include(GNUInstallDirs)
install(TARGETS clustd RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT daemon)
