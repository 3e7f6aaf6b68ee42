add_library(clustd_driver_app STATIC app_driver.cpp app_type.cpp program_absence.cpp)
target_link_libraries(clustd_driver_app PUBLIC clustd_driver_processes PRIVATE Qt6::Network)
clustd_qt_target(clustd_driver_app)
