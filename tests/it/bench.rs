//! `rustchat bench`: runs every job with few messages on servers of its own. The reports must add
//! up, the exit code must match the verdict, and nothing may be left behind. Speed does not matter
//! here.

use crate::harness::{help, program, texts};
use serde_json::Value;
use std::process::Stdio;
use tempfile::TempDir;

/// Runs a job to its end. Returns its exit code, standard output and standard error.
fn bench(words: &[&str]) -> (Option<i32>, String, String) {
    let home = TempDir::with_prefix("rustchat-it-").unwrap();
    let mut command = program(home.path());
    command.arg("bench").args(words).env("TMPDIR", home.path()).stdin(Stdio::null());
    let output = command.output().unwrap();
    let (out, err) = texts(&output);
    let names = std::fs::read_dir(home.path()).unwrap().map(|entry| entry.unwrap().file_name());
    let names: Vec<_> = names.map(|name| name.to_string_lossy().into_owned()).collect();
    let left = names.iter().any(|name| name.starts_with("rustchat-demo-"));
    assert!(!left, "{words:?}: servers are left behind in {names:?}");
    (output.status.code(), out, err)
}

/// The same, with the report parsed.
fn report(words: &[&str]) -> (Option<i32>, Value) {
    let (code, out, err) = bench(&[words, &["--json"][..]].concat());
    let report = serde_json::from_str(&out);
    (code, report.unwrap_or_else(|why| panic!("{words:?}: {why}\n{out}{err}")))
}

/// The report of the example in a job's help, with more options.
fn example(job: &str, more: &[&str]) -> (Option<i32>, Value) {
    let [line] = <[String; 1]>::try_from(help::examples(&format!("bench {job}"))).unwrap();
    report(&line.split(' ').skip(2).chain(more.iter().copied()).collect::<Vec<_>>())
}

fn number(report: &Value, field: &str) -> f64 {
    report[field].as_f64().unwrap_or_else(|| panic!("no {field} in {report}"))
}

/// Checks the counts of a report, and that its times and rates match them.
fn adds_up(report: &Value, messages: u64, deliveries: u64) {
    assert_eq!(report["system"], "rustchat");
    assert_eq!(report["messages"], messages, "{report}");
    assert_eq!(report["deliveries"], deliveries, "{report}");
    for (count, time, rate) in
        [("messages", "sent_s", "messages_per_s"), ("deliveries", "received_s", "deliveries_per_s")]
    {
        let again = number(report, rate) * number(report, time);
        assert!((again - number(report, count)).abs() < 0.01, "{rate} in {report}");
    }
    for [p50, p99, max] in
        [["p50_ms", "p99_ms", "max_ms"], ["ack_p50_ms", "ack_p99_ms", "ack_max_ms"]]
    {
        let [p50, p99, max] = [p50, p99, max].map(|field| number(report, field));
        assert!(0.0 < p50 && p50 <= p99 && p99 <= max, "{report}");
    }
    let syncs = report["fsyncs"].as_array().unwrap();
    assert_eq!((syncs.len(), &report["servers"]), (3, &Value::from(3)), "{report}");
    assert!(syncs.iter().filter_map(Value::as_u64).sum::<u64>() > 0, "{report}");
    assert_eq!(report["store"], "embedded");
    assert_eq!(report["size"], 100);
    assert_eq!(report["verdict"], Value::Null, "nothing was asked for");
}

#[test]
fn one_sender_and_one_receiver() {
    let (code, stream) = example("stream", &[]);
    assert_eq!((code, &stream["job"], &stream["tls"]), (Some(0), &"stream".into(), &true.into()));
    assert_eq!(stream["window"], 4096);
    adds_up(&stream, 200, 200);
    let (code, latency) = example("latency", &[]);
    assert_eq!((code, &latency["job"]), (Some(0), &"latency".into()));
    assert_eq!((&latency["window"], &latency["tls"]), (&1.into(), &false.into()));
    adds_up(&latency, 30, 30);
}

#[test]
#[ignore = "slow: tests/all"]
fn messages_at_a_rate_take_the_time_that_was_planned() {
    let (code, rate) = example("rate", &["--insecure-plain"]);
    assert_eq!((code, &rate["job"], &rate["rate"]), (Some(0), &"rate".into(), &400.into()));
    adds_up(&rate, 200, 200);
    // The last message is due after 199/400 s, and cannot be acknowledged before.
    assert!(number(&rate, "sent_s") > 0.497, "{rate}");
}

#[test]
#[ignore = "slow: tests/all"]
fn many_pairs_share_the_messages_and_every_device_gets_all() {
    let (code, pairs) = example("pairs", &["--insecure-plain"]);
    assert_eq!((code, &pairs["job"], &pairs["pairs"]), (Some(0), &"pairs".into(), &5.into()));
    adds_up(&pairs, 203, 203);
    let (code, fanout) = example("fanout", &["--insecure-plain"]);
    assert_eq!((code, &fanout["job"], &fanout["devices"]), (Some(0), &"fanout".into(), &4.into()));
    adds_up(&fanout, 50, 200);
}

#[test]
#[ignore = "slow: tests/all"]
fn connected_members_of_a_room_get_all_messages() {
    let (code, rooms) = example("rooms", &[]);
    assert_eq!((code, &rooms["job"], &rooms["verdict"]), (Some(0), &"rooms".into(), &Value::Null));
    let measurements = rooms["measurements"].as_array().unwrap();
    let expected = [(21, 60, false), (21, 100, true), (2, 60, false), (2, 100, true)];
    assert_eq!(measurements.len(), expected.len(), "{rooms}");
    for (one, (connected, messages, has_rate)) in measurements.iter().zip(expected) {
        adds_up(one, messages, messages * connected);
        assert_eq!((&one["members"], &one["connected"]), (&22.into(), &connected.into()), "{one}");
        assert_eq!(one["rate"], if has_rate { 100.into() } else { Value::Null }, "{one}");
        if has_rate {
            let [p50, p99] = ["commit_p50_ms", "commit_p99_ms"].map(|field| number(one, field));
            assert!(0.0 < p50 && p50 <= p99 && p99 <= number(one, "max_ms"), "{one}");
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_stream_into_a_room_has_a_bound_of_its_own() {
    let words = ["rooms", "--members", "3", "--messages", "20", "--rate", "20", "--seconds", "1"];
    let more = ["--servers", "1", "--insecure-plain", "--min-rate", "1e12", "--max-p99", "600000"];
    let (code, out, err) = bench(&[&words[..], &more].concat());
    assert_eq!(code, Some(1), "{err}");
    assert!(out.contains("rooms: 20 messages of 100 bytes to 3 connected of 3 members"), "{out}");
    assert_eq!((out.matches("not passed: ").count(), out.matches("  passed").count()), (1, 1));
}

#[test]
#[ignore = "slow: tests/all"]
fn searches_read_every_message() {
    let (code, report) = example("search", &[]);
    assert_eq!(
        (code, &report["job"], &report["searched"]),
        (Some(0), &"search".into(), &3000.into())
    );
    assert!(number(&report, "first_ms") > 0.0 && number(&report, "complete_ms") > 0.0, "{report}");
    for messages in ["alone", "during"] {
        adds_up(&report[messages], 100, 100);
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn the_verdict_is_the_exit_code() {
    let stream = ["stream", "--messages", "50", "--servers", "1", "--insecure-plain"];
    let with = |more: &[&'static str]| [&stream[..], more].concat();
    let (code, met) = report(&with(&["--min-rate", "0.001", "--max-p99", "600000"]));
    assert_eq!(code, Some(0), "{met}");
    assert_eq!(met["verdict"], serde_json::json!({"passed": true, "why": []}));
    let (code, missed) = report(&with(&["--min-rate", "1e12", "--max-p99", "0.000001"]));
    assert_eq!(code, Some(1), "{missed}");
    assert_eq!(missed["verdict"]["passed"], false);
    assert_eq!(missed["verdict"]["why"].as_array().unwrap().len(), 2, "{missed}");
    assert_eq!(missed["deliveries"], 50, "the measurement itself is whole");
    let (code, out, err) = bench(&with(&["--min-rate", "1e12"]));
    assert_eq!(code, Some(1), "{err}");
    assert!(out.contains("stream: 50 messages") && out.contains("not passed: "), "{out}");
    let (code, out, err) = bench(&with(&["--max-p99", "0"]));
    assert_eq!((code, out.as_str()), (Some(64), ""));
    assert!(err.contains("is not a number above 0"), "{err}");
    let (code, _, err) = bench(&["rate", "--pairs", "3"]);
    assert_eq!(code, Some(64), "an option of another job");
    assert!(err.contains("--pairs"), "{err}");
}

/// Checks the report of a kill: the server had clients, and all of them came back.
fn came_back(kill: &Value, clients: f64) {
    assert!(number(kill, "clients") > 0.0 && number(kill, "clients") <= clients, "{kill}");
    let [half, most, all] =
        ["resumed_p50_s", "resumed_p99_s", "resumed_s"].map(|f| number(kill, f));
    assert!(0.0 < half && half <= most && most <= all, "{kill}");
    for acks in [&kill["quiet"], &kill["meanwhile"]] {
        assert!(number(acks, "messages") > 0.0, "{kill}");
        let [p50, p99, max] =
            ["ack_p50_ms", "ack_p99_ms", "ack_max_ms"].map(|field| number(acks, field));
        assert!(0.0 < p50 && p50 <= p99 && p99 <= max, "{kill}");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn idle_clients_come_back_when_their_server_is_killed() {
    let bounds = ["--max-client-bytes", "1000000000", "--max-resume", "0.000001"];
    let (code, result) = example("connections", &bounds);
    assert_eq!((code, &result["job"]), (Some(1), &"connections".into()), "{result}");
    assert_eq!((&result["clients"], &result["tls"]), (&30.into(), &true.into()), "{result}");
    let why = result["verdict"]["why"].as_array().unwrap();
    assert_eq!(why.len(), 2, "the follower's clients and the leader's: {result}");
    let resident = |field: &str| {
        let all = result[field].as_array().unwrap().iter().filter_map(Value::as_u64);
        all.collect::<Vec<_>>()
    };
    let [before, connected, idle] =
        ["resident_before", "resident_connected", "resident_idle"].map(resident);
    assert!([&before, &connected, &idle].iter().all(|each| each.len() == 3), "{result}");
    let more = idle.iter().sum::<u64>().saturating_sub(before.iter().sum());
    assert_eq!(result["bytes_per_client"], more / 30, "{result}");
    came_back(&result["follower"], 30.0);
    came_back(&result["leader"], 30.0);
    assert_ne!(result["follower"]["seat"], result["leader"]["seat"], "{result}");
    let words = ["connections", "--clients", "3", "--servers", "2"];
    let (code, out, err) = bench(&words);
    assert_eq!((code, out.as_str()), (Some(64), ""), "two servers are none when one is killed");
    assert!(err.contains("--servers"), "{err}");
}

#[test]
#[ignore = "slow: tests/all"]
fn the_bytes_of_presence_are_counted() {
    let (code, presence) = example("presence", &["--max-client-rate", "0.000001"]);
    assert_eq!((code, &presence["job"]), (Some(1), &"presence".into()), "{presence}");
    assert_eq!((&presence["clients"], &presence["seconds"]), (&12.into(), &3.into()));
    let fields = ["clients_bytes_per_s", "client_bytes_per_s", "servers_bytes_per_s"];
    let busy = fields.map(|field| number(&presence["busy"], field));
    assert!(busy.iter().all(|bytes| *bytes > 0.0), "{presence}");
    assert!(number(&presence["quiet"], fields[0]) < busy[0], "{presence}");
    assert_eq!(presence["verdict"]["passed"], false, "{presence}");
}

#[test]
#[ignore = "slow: tests/all"]
fn messages_are_timed_until_every_subscription_has_its_push() {
    let (code, push) = example("push", &["--max-slowdown", "0.000001"]);
    assert_eq!((code, &push["subscriptions"]), (Some(1), &8.into()), "{push}");
    assert!(number(&push, "first_s") <= number(&push, "all_s"), "{push}");
    let [quiet, waiting, sending] =
        ["quiet", "waiting", "sending"].map(|phase| number(&push[phase], "p99_ms"));
    assert!((number(&push, "slowdown") * quiet - waiting.max(sending)).abs() < 0.01, "{push}");
    assert_eq!(push["repeats"], 0, "{push}");
}

#[test]
#[ignore = "slow: tests/all"]
fn between_clusters_too() {
    let (code, links) = example("links", &["--min-rate", "1e12"]);
    assert_eq!((code, &links["job"]), (Some(1), &"links".into()), "{links}");
    assert_eq!((&links["messages"], &links["deliveries"]), (&40.into(), &40.into()), "{links}");
    assert_eq!(links["verdict"]["passed"], false, "{links}");
}

/// Checks the number of measured times, and that the statistics match them.
fn times(times: &Value, rounds: usize) {
    let each: Vec<_> = times["each_ms"].as_array().unwrap().iter().map(|ms| ms.as_f64()).collect();
    let each: Vec<f64> = each.into_iter().flatten().filter(|ms| *ms > 0.0).collect();
    assert_eq!((each.len(), &times["rounds"]), (rounds, &rounds.into()), "{times}");
    let [median, p90, longest] =
        ["median_ms", "p90_ms", "longest_ms"].map(|field| number(times, field));
    assert!(median <= p90 && p90 <= longest && each.contains(&longest), "{times}");
}

#[test]
#[ignore = "slow: tests/all"]
fn no_message_is_lost_when_leaders_are_killed_and_hand_over() {
    let (code, failover) = example("failover", &["--max-median", "600"]);
    assert_eq!((code, &failover["job"]), (Some(0), &"failover".into()), "{failover}");
    assert_eq!(failover["messages"], failover["deliveries"], "{failover}");
    assert!(number(&failover, "messages") > 0.0, "{failover}");
    assert_eq!((&failover["missing"], &failover["repeated"]), (&0.into(), &0.into()));
    for kind in ["kills", "back", "planned"] {
        times(&failover[kind], 1);
    }
    assert_eq!(failover["verdict"], serde_json::json!({"passed": true, "why": []}));
    let words = ["failover", "--rounds", "0", "--planned", "1", "--rate", "100"];
    let (code, missed) = report(&[&words[..], &["--max-pause", "0.000001"]].concat());
    assert_eq!((code, &missed["kills"]), (Some(1), &Value::Null), "{missed}");
    assert_eq!(missed["verdict"]["passed"], false, "{missed}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_history_is_stored_and_read_again() {
    let (code, history) = example("history", &["--insecure-plain", "--min-ratio", "1e9"]);
    assert_eq!((code, &history["job"]), (Some(1), &"history".into()), "a bound was missed");
    assert_eq!(history["verdict"]["why"].as_array().unwrap().len(), 1, "{history}");
    let counts = ["stored", "long", "conversations", "pages", "servers"];
    // Ten conversations: three writers with three readers each, and the long one.
    assert_eq!(counts.map(|field| number(&history, field)), [3000.0, 300.0, 10.0, 20.0, 3.0]);
    let [p50, p99, max] =
        ["page_p50_ms", "page_p99_ms", "page_max_ms"].map(|f| number(&history, f));
    assert!(0.0 < p50 && p50 <= p99 && p99 <= max, "{history}");
    let again = number(&history, "ratio") * number(&history, "empty_per_s");
    assert!((again - number(&history, "full_per_s")).abs() < 0.01, "{history}");
    assert!(number(&history, "restart_s") > 0.0, "{history}");
    for memory in ["idle", "loaded", "restarted"] {
        let each = history["resident_bytes"][memory].as_array().unwrap();
        assert_eq!(
            each.iter().filter_map(Value::as_u64).filter(|b| *b > 0).count(),
            3,
            "{history}"
        );
    }
    let disk = history["disk_bytes"].as_array().unwrap();
    assert!(disk.len() == 3 && disk.iter().all(|b| b.as_u64() > Some(3000 * 100)), "{history}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_sharded_history_is_compared_with_a_whole_one_and_gets_a_sixth_server() {
    let more = ["--seconds=1", "--max-slowdown=1e-9", "--max-remote=1e9"];
    let (code, shards) = example("shards", &more);
    assert_eq!((code, &shards["job"]), (Some(1), &"shards".into()), "a bound was missed");
    assert_eq!(shards["verdict"]["why"].as_array().unwrap().len(), 1, "{shards}");
    let [sharded, unsharded] = ["sharded", "unsharded"].map(|cluster| {
        let disks = shards[cluster]["disks"].as_array().unwrap();
        assert!(disks.len() == 5 && number(&disks[4], "log_bytes") > 300_000.0, "{shards}");
        disks
            .iter()
            .map(|disk| number(disk, "log_bytes") + number(disk, "table_bytes"))
            .sum::<f64>()
    });
    assert!((number(&shards, "disk_ratio") - sharded / unsharded).abs() < 1e-9, "{shards}");
    let pages = &shards["pages"];
    let growth = &shards["growth"];
    assert!(pages["local"]["count"] == 20 && pages["remote"]["count"] == 20, "{shards}");
    let moved = number(growth, "moved_slots") / number(growth, "share_slots");
    assert!((0.85..1.15).contains(&moved) && number(growth, "moved_bytes") > 0.0, "{shards}");
    assert!(number(&growth["during"], "count") > 0.0, "{shards}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_stream_reaches_an_irc_client_over_tls() {
    let (code, report) = example("irc", &[]);
    assert_eq!(code, Some(0), "{report}");
    assert!(report["deliveries"] == 2000 && report["idle_clients"] == 20, "{report}");
    assert!(report["tls"] == true && report["bytes_per_client"].is_u64(), "{report}");
}

#[test]
#[ignore = "slow: tests/all"]
fn files_are_stored_while_others_chat() {
    let (code, files) = example("files", &["--rate=200", "--min-pace=1e9", "--max-slowdown=1e9"]);
    assert_eq!((code, &files["job"]), (Some(1), &"files".into()), "a bound was missed");
    assert!(files["verdict"]["why"][0].as_str().unwrap().contains("file_rate"), "{files}");
    for (phase, count) in [(&files["in_turn"], 2.0), (&files["at_once"], 3.0)] {
        let bytes = number(phase, "bytes_per_s") * number(phase, "seconds");
        assert!((bytes - count * 600.0 * 1024.0).abs() < 0.01, "{files}");
        assert!(number(&phase["messages"], "count") > 0.0, "{files}");
    }
    let p99 = number(&files, "slowdown") * number(&files["quiet"], "p99_ms");
    assert!((p99 - number(&files["in_turn"]["messages"], "p99_ms")).abs() < 1e-6, "{files}");
    for (peak, size) in [(&files["small"], 1 << 10), (&files["large"], 2 << 20)] {
        let servers = peak["resident"]["server_bytes"].as_array().unwrap();
        let all = servers.iter().chain([&peak["resident"]["client_bytes"]]);
        assert_eq!(all.filter(|bytes| bytes.as_u64() > Some(0)).count(), 4, "{files}");
        assert!(peak["size"] == size && number(peak, "download_bytes_per_s") > 0.0, "{files}");
    }
}
