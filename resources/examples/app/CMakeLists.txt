cmake_minimum_required(VERSION 4.4)
project(stamp LANGUAGES CXX)

# The installed package (libclustd-app-dev); where there is none, the class is built from the sources.
# Replace YOUR_REPOSITORY with the URL of your clustd repository.
include(FetchContent)
FetchContent_Declare(clustd GIT_REPOSITORY YOUR_REPOSITORY GIT_TAG main FIND_PACKAGE_ARGS)
FetchContent_MakeAvailable(clustd)

add_executable(stamp stamp.cpp)
target_link_libraries(stamp PRIVATE clustd::app)
