#include "options.h"

#include "util/build_commit.h"
#include "version.h"

#include <QCommandLineParser>
#include <QDateTime>
#include <QFileInfo>

#include <array>

namespace clustd::monitor {

using namespace Qt::Literals::StringLiterals;

namespace {

const std::array kTabs{u"topology"_s, u"machines"_s, u"links"_s, u"charts"_s};

} // namespace

QString description()
{
    return u"Shows clustd clusters live. Connects as an observer and never votes."_s;
}

const QList<QCommandLineOption> &optionTable()
{
    static const QList<QCommandLineOption> options{
        {u"connect"_s,
            u"Watch the cluster of the machine at this address, e.g. ws://10.0.0.1:3001; repeat it "
            u"to watch several clusters."_s,
            u"URI"_s},
        {u"token-file"_s,
            u"Use the token in this file, created by 'clustd token observer NAME'; one for all, or "
            u"one per --connect in the same order."_s,
            u"FILE"_s},
        {u"open"_s, u"Show a journal file without connecting to a cluster; may be repeated."_s,
            u"FILE"_s},
        {u"screenshot"_s,
            u"Render the window into this PNG file and exit; waits at most 15 s for the cluster."_s,
            u"FILE"_s},
        {u"size"_s, u"Size of the window, e.g. 1360x900."_s, u"WxH"_s},
        {u"tab"_s, u"What to show first."_s, u"overview|topology|machines|links|charts"_s},
        {u"theme"_s, u"Colour theme (default: the desktop's)."_s, u"light|dark"_s},
        {u"at"_s,
            u"Show the cluster as it was at this moment, ISO 8601, e.g. 2026-01-01T12:00:00.250Z."_s,
            u"TIME"_s},
        {u"select"_s, u"Select this machine."_s, u"ID"_s},
        {u"settings"_s, u"Store settings in this file instead of the user's."_s, u"FILE"_s},
        {u"language"_s, u"Language (default: the desktop's)."_s, u"en|de|zh"_s},
        {{u"h"_s, u"help"_s}, u"Show this help."_s},
        {{u"v"_s, u"version"_s}, u"Print the version."_s},
    };
    return options;
}

Result<Options> parseOptions(const QStringList &arguments)
{
    QCommandLineParser parser;
    parser.setApplicationDescription(description());
    parser.addOptions(optionTable());
    parser.addPositionalArgument(
        u"what"_s, u"An address for --connect, or a file for --open."_s, u"[URI|FILE...]"_s);

    const auto wrong = [](const QString &what) {
        return fail(ErrorCode::Usage, {}, what, u"see clustd-monitor --help"_s);
    };
    if (!parser.parse(arguments))
        return wrong(parser.errorText());
    Options options;
    if (parser.isSet(u"help"_s)) {
        // Without an application Qt does not know the program's name.
        options.toPrint = parser.helpText().replace(u"<executable_name>"_s, u"clustd-monitor"_s);
        return options;
    }
    if (parser.isSet(u"version"_s)) {
        options.toPrint = QStringLiteral("clustd-monitor " CLUSTD_VERSION " (%1)\n")
                              .arg(QLatin1StringView(buildCommit()));
        return options;
    }
    options.uris = parser.values(u"connect"_s);
    options.tokenFiles = parser.values(u"token-file"_s);
    options.journals = parser.values(u"open"_s);
    for (const QString &word : parser.positionalArguments())
        (word.endsWith(u".jsonl") || QFileInfo(word).isFile() ? options.journals : options.uris)
            << word;
    options.screenshot = parser.value(u"screenshot"_s);
    options.select = parser.value(u"select"_s);
    options.settings = parser.value(u"settings"_s);
    options.language = parser.value(u"language"_s);
    if (parser.isSet(u"screenshot"_s) && options.uris.isEmpty() && options.journals.isEmpty())
        return wrong(u"--screenshot: nothing to show; add --connect or --open"_s);
    // For one cluster a person is asked.
    if (!options.uris.isEmpty() && options.tokenFiles.isEmpty()
        && (options.uris.size() > 1 || parser.isSet(u"screenshot"_s)))
        return wrong(u"--connect without a token; add --token-file"_s);
    if (options.tokenFiles.size() > 1 && options.tokenFiles.size() != options.uris.size())
        return wrong(u"%1 --token-file for %2 --connect; give one for all or one for each"_s
                         .arg(options.tokenFiles.size())
                         .arg(options.uris.size()));
    if (!options.tokenFiles.isEmpty() && options.uris.isEmpty())
        return wrong(u"--token-file without --connect"_s);
    if (parser.isSet(u"size"_s)) {
        const QStringList parts = parser.value(u"size"_s).split(u'x');
        const int width = parts.value(0).toInt();
        const int height = parts.value(1).toInt();
        if (parts.size() != 2 || width < 320 || height < 240 || width > 10000 || height > 10000)
            return wrong(u"--size: '%1' is not a size from 320x240 to 10000x10000"_s.arg(
                parser.value(u"size"_s)));
        options.size = {width, height};
    }
    if (parser.isSet(u"tab"_s)) {
        const auto it = std::find(kTabs.begin(), kTabs.end(), parser.value(u"tab"_s));
        const bool isOverview = parser.value(u"tab"_s) == u"overview";
        if (it == kTabs.end() && !isOverview)
            return wrong(
                u"--tab: '%1' is not one of overview, topology, machines, links, charts"_s.arg(
                    parser.value(u"tab"_s)));
        options.tab = isOverview ? Options::kOverview : int(it - kTabs.begin());
    }
    options.theme = parser.value(u"theme"_s);
    if (parser.isSet(u"theme"_s) && options.theme != u"light" && options.theme != u"dark")
        return wrong(u"--theme: '%1' is neither light nor dark"_s.arg(options.theme));
    if (parser.isSet(u"at"_s)) {
        const QDateTime moment = QDateTime::fromString(parser.value(u"at"_s), Qt::ISODateWithMs);
        if (!moment.isValid())
            return wrong(u"--at: '%1' is not an ISO 8601 time"_s.arg(parser.value(u"at"_s)));
        options.atMs = moment.toMSecsSinceEpoch();
    }
    if (parser.isSet(u"language"_s)
        && !QStringList{u"en"_s, u"de"_s, u"zh"_s}.contains(options.language))
        return wrong(u"--language: '%1' is not one of en, de, zh"_s.arg(options.language));
    return options;
}

} // namespace clustd::monitor
