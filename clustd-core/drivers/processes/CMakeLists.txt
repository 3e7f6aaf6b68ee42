add_library(clustd_driver_processes STATIC account.cpp check_processes.cpp child_process.cpp command_environment.cpp command_run.cpp control_group.cpp driver_cgroup.cpp
    driver_processes.cpp exiting_processes.cpp fence_command.cpp scoped_file_system_user.cpp memory_file.cpp offline_process.cpp orphans.cpp output_reader.cpp process_sweep.cpp process_table.cpp process_watch.cpp
    program_fault.cpp read_commands.cpp shell_commands.cpp start_needs.cpp strays.cpp tool_run.cpp)
target_link_libraries(clustd_driver_processes PUBLIC clustd_driver_contract)
clustd_qt_target(clustd_driver_processes)
