add_library(clustd_driver_webhook STATIC assignment_driver.cpp json_field.cpp webhook_driver.cpp webhook_fence.cpp webhook_settings.cpp
    webhook_type.cpp webhook_values.cpp)
target_link_libraries(clustd_driver_webhook PUBLIC clustd_driver_network)
clustd_qt_target(clustd_driver_webhook)
