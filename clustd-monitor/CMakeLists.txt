# The desktop monitor. It stands on clustd-core's control part alone: it watches, asks and never votes.
# Each folder is a library, so that a view cannot reach into another and models know no widget.

configure_file(${CMAKE_SOURCE_DIR}/clustd-daemon/version.h.in ${CMAKE_CURRENT_BINARY_DIR}/version.h @ONLY)

add_library(clustd_monitor_pch STATIC precompiled.cpp)
target_link_libraries(clustd_monitor_pch PUBLIC Qt6::Widgets Qt6::Svg PRIVATE clustd_warnings clustd_qt_rules)
target_include_directories(clustd_monitor_pch PRIVATE ${CMAKE_SOURCE_DIR}/clustd-core)
if(CLUSTD_PCH)
    target_compile_options(clustd_monitor_pch PRIVATE ${clustd_pch_options} -Winvalid-pch)
    target_precompile_headers(clustd_monitor_pch PRIVATE <QApplication> <QBoxLayout> <QComboBox> <QDateTime> <QDialog> <QHash> <QHeaderView>
        <QLabel> <QLineEdit> <QMenu> <QPainter> <QPointer> <QScrollBar> <QStyledItemDelegate> <QTableView> <QTimer> <QToolButton>
        <chrono> <map> <memory> <optional> <vector> [["control/control_api.h"]] [["wire/messages.h"]])
endif()

# A library of views: widgets, moc, the widgets' precompiled header.
function(clustd_monitor_library target)
    add_library(${target} STATIC ${ARGN})
    target_include_directories(${target} PUBLIC ${CMAKE_CURRENT_FUNCTION_LIST_DIR} ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/views
        PRIVATE ${CMAKE_BINARY_DIR}/clustd-monitor)
    target_link_libraries(${target} PUBLIC Qt6::Widgets Qt6::Svg PRIVATE clustd_warnings clustd_qt_rules)
    clustd_moc(${target})
    if(CLUSTD_PCH)
        target_compile_options(${target} PRIVATE ${clustd_pch_options} -Winvalid-pch)
        target_precompile_headers(${target} REUSE_FROM clustd_monitor_pch)
    endif()
endfunction()

add_subdirectory(model)
add_subdirectory(views)

# Without a widget, so that what writes the manual needs none.
add_library(clustd_monitor_options STATIC options.cpp)
target_include_directories(clustd_monitor_options PUBLIC ${CMAKE_CURRENT_SOURCE_DIR} PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(clustd_monitor_options PUBLIC clustd_commit clustd_util Qt6::Core)
clustd_qt_target(clustd_monitor_options WITHOUT_MOC)

clustd_monitor_library(clustd_monitor_window
    window/action_dialog.cpp
    window/cluster_menus.cpp
    window/connect_dialog.cpp
    window/desktop_notices.cpp
    window/header_view.cpp
    window/header_words.cpp
    window/keyring.cpp
    window/known_clusters.cpp
    window/main_window.cpp
    window/main_window_menus.cpp
    window/notices_dialog.cpp
    window/palettes.cpp
    window/sidebar.cpp
    window/sole_monitor.cpp
    window/tray.cpp)
target_link_libraries(clustd_monitor_window PUBLIC clustd_monitor_options clustd_monitor_charts clustd_monitor_overview clustd_monitor_tables clustd_monitor_timeline
    clustd_monitor_topology PRIVATE Qt6::DBus Qt6Keychain::Qt6Keychain)

add_executable(clustd-monitor main.cpp)
target_link_libraries(clustd-monitor PRIVATE clustd_monitor_window clustd_warnings clustd_qt_rules)
target_include_directories(clustd-monitor PRIVATE ${CMAKE_BINARY_DIR}/clustd-monitor)

# Translations live in the program, so that one file is all that is to be installed.
qt_add_translation(clustd_monitor_qm
    ${PROJECT_SOURCE_DIR}/resources/translations/clustd-monitor_de.ts
    ${PROJECT_SOURCE_DIR}/resources/translations/clustd-monitor_zh.ts)
qt_add_resources(clustd-monitor i18n PREFIX /i18n BASE ${CMAKE_CURRENT_BINARY_DIR} FILES ${clustd_monitor_qm})

include(GNUInstallDirs)
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME monitor)
install(TARGETS clustd-monitor RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
install(FILES ${PROJECT_SOURCE_DIR}/resources/desktop/clustd-monitor.desktop DESTINATION ${CMAKE_INSTALL_DATADIR}/applications)
install(FILES ${PROJECT_SOURCE_DIR}/resources/desktop/io.clustd.monitor.metainfo.xml DESTINATION ${CMAKE_INSTALL_DATADIR}/metainfo)
install(FILES ${PROJECT_SOURCE_DIR}/resources/icons/clustd-monitor.svg DESTINATION ${CMAKE_INSTALL_DATADIR}/icons/hicolor/scalable/apps)
