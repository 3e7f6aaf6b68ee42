// Prints what the views display, as JSON, for tst_views.py.
//   show_views STATUS_FILE       prints all views of a recorded status
//   show_views URI TOKEN_FILE    prints the monitor's live header for each line of input

#include "control/access.h"
#include "control/diagnosis.h"
#include "control/status_text.h"
#include "http/metrics.h"
#include "http/summary.h"
#include "model/cluster.h"
#include "window/header_view.h"

#include <QApplication>
#include <QDateTime>
#include <QFile>
#include <QJsonDocument>
#include <QJsonObject>
#include <QSocketNotifier>

#include <iostream>
#include <string>
#include <utility>

#include <unistd.h>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;

namespace {

void printViews(const QJsonObject &views)
{
    std::cout << QJsonDocument(views).toJson(QJsonDocument::Compact).toStdString() << '\n'
              << std::flush;
}

int reportFailure(const QString &text)
{
    std::cerr << text.toStdString() << '\n';
    return 1;
}

QJsonObject readHeader(const monitor::HeaderView &header)
{
    return {{u"verdict"_s, header.verdictText()}, {u"problem"_s, header.problemText()},
        {u"banner"_s, header.bannerText()}};
}

int showRecording(const QString &path)
{
    QFile file(path);
    if (!file.open(QIODevice::ReadOnly))
        return reportFailure(path + u": "_s + file.errorString());
    const Result<control::ClusterStatus> status = control::statusFromCbor(
        QCborMap::fromJsonObject(QJsonDocument::fromJson(file.readAll()).object()));
    if (!status)
        return reportFailure(status.error().text());
    // The connection is never opened.
    monitor::Cluster cluster(
        path, monitor::ClusterConnection::Setup{{QUrl(u"ws://127.0.0.1:1"_s)}, {}});
    monitor::HeaderView header;
    header.setCluster(&cluster);
    header.show();
    Q_EMIT cluster.connection()->statusArrived(*status);
    const http::Tally tally(status->cluster);
    printViews({{u"status"_s, control::toJson(*status)},
        {u"text"_s, control::statusText(*status, QDateTime())},
        {u"summary"_s, QString::fromStdString(http::summaryText(*status, {}))},
        {u"metrics"_s, QString::fromStdString(http::metricsText(*status, {}, tally))},
        {u"event"_s, control::verdictEventDetail(*status).toJsonObject()},
        {u"monitor"_s, readHeader(header)}});
    return 0;
}

int showLiveHeader(const QUrl &uri, const QString &tokenFile)
{
    Result<crypto::Credentials> token = control::readTokenFile(tokenFile);
    if (!token)
        return reportFailure(token.error().text());
    monitor::Cluster cluster(
        uri.host(), monitor::ClusterConnection::Setup{{uri}, std::move(*token)});
    monitor::HeaderView header;
    header.setCluster(&cluster);
    header.show();
    cluster.open();
    const QSocketNotifier input(STDIN_FILENO, QSocketNotifier::Read);
    QObject::connect(&input, &QSocketNotifier::activated, &header, [&header] {
        if (std::string line; std::getline(std::cin, line))
            printViews(readHeader(header));
        else
            QApplication::quit();
    });
    return QApplication::exec();
}

} // namespace

int main(int argc, char *argv[])
{
    qputenv("QT_QPA_PLATFORM", "offscreen");
    const QApplication application(argc, argv);
    const QStringList arguments = QApplication::arguments();
    return arguments.size() == 3 ? showLiveHeader(QUrl(arguments[1]), arguments[2])
                                 : showRecording(arguments.value(1));
}
