add_library(clustd_driver_contract STATIC driver.cpp driver_state_file.cpp process_scope.cpp interface_address.cpp exclusive_resource.cpp pending_action.cpp secret_file.cpp timer_limits.cpp stray_addresses.cpp
    connection_table.cpp earlier_drivers.cpp network_watch.cpp system_programs.cpp type_provisioning.cpp)
target_link_libraries(clustd_driver_contract PUBLIC clustd_control_api clustd_guard clustd_yaml clustd_util Qt6::Core PRIVATE Qt6::Network)
clustd_qt_target(clustd_driver_contract)

# Embeds a systemd drop-in: the sources of the target find it in "drop_in.h". The path is relative to the root of the project.
function(clustd_driver_drop_in target source)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${source})
    file(READ ${PROJECT_SOURCE_DIR}/${source} text)
    configure_file(${CMAKE_CURRENT_FUNCTION_LIST_DIR}/drop_in.h.in ${CMAKE_CURRENT_BINARY_DIR}/drop_in.h @ONLY)
    target_include_directories(${target} PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
endfunction()
