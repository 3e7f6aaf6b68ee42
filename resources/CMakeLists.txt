# The files that are installed beside the programs, both by `cmake --install` and in the packages.
include(GNUInstallDirs)
add_subdirectory(manual)

set(docs ${PROJECT_SOURCE_DIR}/docs)
set(examples ${CMAKE_INSTALL_DOCDIR}/examples)
set(units lib/systemd/system) # systemd reads lib/ even where libraries are in lib64/.

# These steps run during the installation, because `cmake --install --prefix` can still change the prefix.
install(CODE "
    set(clustd_bindir [[${CMAKE_INSTALL_BINDIR}]])
    set(clustd_datadir [[${CMAKE_INSTALL_DATADIR}]])
    set(clustd_docdir [[${CMAKE_INSTALL_DOCDIR}]])
    set(clustd_ssh_steps [[${CMAKE_CURRENT_SOURCE_DIR}/scripts/ssh-steps]])
    set(clustd_project_conf [[${CMAKE_CURRENT_SOURCE_DIR}/project.conf]])
    include([[${CMAKE_CURRENT_SOURCE_DIR}/cmake/AdaptInstalledFiles.cmake]])
    include([[${CMAKE_CURRENT_SOURCE_DIR}/cmake/InstallOnHost.cmake]])" ALL_COMPONENTS)

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME daemon)
install(FILES systemd/clustd.service DESTINATION ${units})
install(FILES systemd/clustd.service DESTINATION ${units} RENAME clustd@.service)
install(FILES systemd/vip.conf DESTINATION ${units}/clustd.service.d)
install(FILES systemd/vip.conf systemd/instance.conf DESTINATION ${units}/clustd@.service.d)
install(FILES systemd/clustd-host.service systemd/clustd-update.service systemd/clustd-patch.service systemd/clustd-patch.timer DESTINATION ${units})
install(DIRECTORY systemd/apt-daily-upgrade.service.d systemd/postgresql.service.d DESTINATION ${units})
install(FILES systemd/clustd.sysusers DESTINATION lib/sysusers.d RENAME clustd.conf)
install(PROGRAMS systemd/upgrade-units DESTINATION ${CMAKE_INSTALL_LIBEXECDIR}/clustd)
install(FILES firewalld/clustd.xml DESTINATION lib/firewalld/services)
install(PROGRAMS scripts/major-upgrade scripts/patch-host scripts/rolling-update DESTINATION ${CMAKE_INSTALL_DATADIR}/clustd)
install(DIRECTORY ansible DESTINATION ${CMAKE_INSTALL_DATADIR}/clustd PATTERN __pycache__ EXCLUDE)
install(CODE "clustd_install_etc([[${CMAKE_CURRENT_SOURCE_DIR}/needrestart]])")

install(FILES ${PROJECT_SOURCE_DIR}/README.md ${PROJECT_SOURCE_DIR}/CHANGELOG.md TYPE DOC)
install(DIRECTORY ${docs}/ TYPE DOC FILES_MATCHING PATTERN *.md PATTERN *.svg PATTERN __pycache__ EXCLUDE)
install(DIRECTORY examples/ prometheus DESTINATION ${examples} PATTERN __pycache__ EXCLUDE
    REGEX "/(check-copies|rejoin-pool)$" PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
install(FILES systemd/container.conf systemd/instance.conf systemd/ocf.conf systemd/postgresql.conf systemd/vip.conf DESTINATION ${examples}/systemd)

if(CLUSTD_MONITOR)
    set(monitor_docs ${CMAKE_INSTALL_DATAROOTDIR}/doc/clustd-monitor)
    install(FILES ${docs}/MONITOR.md DESTINATION ${monitor_docs} COMPONENT monitor)
    install(DIRECTORY ${docs}/pictures DESTINATION ${monitor_docs} COMPONENT monitor FILES_MATCHING PATTERN *.png PATTERN __pycache__ EXCLUDE)
endif()

install(CODE "clustd_adapt_installed_files()" ALL_COMPONENTS)
install(CODE "clustd_register_with_systemd()")
