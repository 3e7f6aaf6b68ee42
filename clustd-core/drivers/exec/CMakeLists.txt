add_library(clustd_driver_exec STATIC exec_driver.cpp exec_examination.cpp exec_type.cpp local_check.cpp promotable_driver.cpp replicated_driver.cpp role_step.cpp
    activation_sockets.cpp second_copy_watch.cpp service_managers.cpp)
target_link_libraries(clustd_driver_exec PUBLIC clustd_driver_checks PRIVATE Qt6::Network)
clustd_qt_target(clustd_driver_exec)
