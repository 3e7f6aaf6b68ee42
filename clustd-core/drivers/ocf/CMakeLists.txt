add_library(clustd_driver_ocf STATIC ocf_agent.cpp ocf_driver.cpp ocf_metadata.cpp ocf_sandbox.cpp ocf_settings.cpp ocf_type.cpp)
target_link_libraries(clustd_driver_ocf PUBLIC clustd_driver_exec)
clustd_qt_target(clustd_driver_ocf WITHOUT_MOC)
clustd_driver_drop_in(clustd_driver_ocf resources/systemd/ocf.conf)
