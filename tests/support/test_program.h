#pragma once

#ifdef QT_WIDGETS_LIB
#include <QApplication>
#endif
#include <QTest>

/// Several tests in one program, which reads Qt only once; it runs the one by whose name it is
/// called. Where a test of its own would define main(), it joins the others here.
namespace clustd::tests {

using Main = int (*)(int argc, char **argv);

struct Joined
{
    Joined(const char *file, Main main);
};

template <typename Application, typename Test> int run(int argc, char **argv)
{
    [[maybe_unused]] const Application application(argc, argv);
    Test test;
    return QTest::qExec(&test, argc, argv);
}

struct NoApplication
{
    NoApplication(int /*argc*/, char ** /*argv*/) { }
};

#ifdef QT_WIDGETS_LIB
struct DesktopApplication : QApplication
{
    DesktopApplication(int &argc, char **argv)
        : QApplication(argc, argv)
    {
        setAttribute(Qt::AA_Use96Dpi);
    }
};
#endif

} // namespace clustd::tests

#if defined(__clang__) && __clang_major__ >= 22
#pragma clang diagnostic ignored "-Wc2y-extensions" // __COUNTER__
#endif
#define CLUSTD_JOINED_AS(number) joined##number
#define CLUSTD_JOIN(number, Application, Test)                                                     \
    static const clustd::tests::Joined CLUSTD_JOINED_AS(number)(                                   \
        __FILE__, clustd::tests::run<Application, Test>);

#undef QTEST_APPLESS_MAIN
#undef QTEST_GUILESS_MAIN
#undef QTEST_MAIN
#define QTEST_APPLESS_MAIN(Test) CLUSTD_JOIN(__COUNTER__, clustd::tests::NoApplication, Test)
#define QTEST_GUILESS_MAIN(Test) CLUSTD_JOIN(__COUNTER__, QCoreApplication, Test)
#ifdef QT_WIDGETS_LIB
#define QTEST_MAIN(Test) CLUSTD_JOIN(__COUNTER__, clustd::tests::DesktopApplication, Test)
#endif
