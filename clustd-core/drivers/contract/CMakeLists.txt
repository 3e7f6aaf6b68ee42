add_library(clustd_driver_contract STATIC driver.cpp driver_note.cpp process_scope.cpp interface_address.cpp exclusive_resource.cpp pending_action.cpp secret_file.cpp timer_limits.cpp stray_addresses.cpp)
target_link_libraries(clustd_driver_contract PUBLIC clustd_control_api clustd_guard clustd_yaml clustd_util Qt6::Core PRIVATE Qt6::Network)
clustd_qt_target(clustd_driver_contract)
