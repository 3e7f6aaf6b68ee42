add_library(clustd_yaml STATIC findings.cpp key_report.cpp section.cpp syntax_fault.cpp yaml_document.cpp)
target_link_libraries(clustd_yaml PUBLIC clustd_util Qt6::Core PRIVATE $<IF:$<TARGET_EXISTS:yaml-cpp::yaml-cpp>,yaml-cpp::yaml-cpp,yaml-cpp>) # Version 0.8 renamed the target.
clustd_qt_target(clustd_yaml WITHOUT_MOC)
