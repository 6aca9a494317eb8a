//! The events of GitLab.

use super::table::{EMPTY, Event, Sender};

const ATTRIBUTES: &str = "object_attributes";
/// GitLab names actions in the imperative, where `[CLOSE]` would read as a request.
const ACTION: &str = "{.action=open}opened | {.action=reopen}reopened | {.action=close}closed \
    | {.action=merge}merged | {.action=create}created | {.action=update}updated \
    | {.action=delete}deleted | {.action} | {.state}";
const LABELS: &str = "labels: {labels.title}";
const ASSIGNEES: &str = "assignees: {assignees.username}";

pub(super) const GITLAB: Sender = Sender {
    when: "{object_kind}{project.name} | {object_kind}{project.web_url} \
        | {object_kind}{project_name} | {object_kind}{object_attributes.url}",
    facts: &[
        "{project.path_with_namespace} | {project_name} | {project.name}",
        "by {user.username} | by {user_username} | by {user.name} | by {user_name}",
    ],
    link: "{.url} | {object_attributes.url} | {project.web_url}",
    other: Event {
        state: "{object_attributes.action} | {action}",
        title: "{object_kind}",
        ..EMPTY
    },
    boilerplate: &["project", "repository", "user"],
    events: &[
        Event {
            when: "{object_kind=push}",
            state: "{after=00000000*}deleted | pushed",
            title: "Branch {ref}",
            facts: &["commits: {total_commits_count}"],
            list: "commits",
            item: "{.id} {.message} ({.author.name}) | {.id} {.message}",
            link: "{after=00000000*}{project.web_url} \
                | {before=00000000*}{project.web_url}/-/commits/{after} \
                | {project.web_url}/-/compare/{before}...{after}",
            ..EMPTY
        },
        Event {
            when: "{object_kind=tag_push}",
            state: "{after=00000000*}deleted | pushed",
            title: "Tag {ref}",
            text: "{message}",
            link: "{project.web_url}/-/tags",
            ..EMPTY
        },
        Event {
            subject: ATTRIBUTES,
            when: "{object_kind=merge_request}",
            state: ACTION,
            title: "Merge request !{.iid}: {.title}",
            facts: &[
                "{.source_branch} → {.target_branch}",
                "{.draft=true}draft",
                LABELS,
                ASSIGNEES,
            ],
            text: "{.action=open}{.description}",
            ..EMPTY
        },
        Event {
            subject: ATTRIBUTES,
            when: "{object_kind=issue} | {object_kind=work_item}",
            state: ACTION,
            title: "{.type} #{.iid}: {.title} | Issue #{.iid}: {.title}",
            facts: &[
                "{.confidential=true}confidential",
                "{.type=Incident}severity: {.severity}",
                "{.escalation_status}",
                LABELS,
                ASSIGNEES,
            ],
            text: "{.action=open}{.description}",
            ..EMPTY
        },
        Event {
            subject: ATTRIBUTES,
            when: "{object_kind=note}",
            state: "{.action=update}comment edited | comment",
            title: "!{merge_request.iid}: {merge_request.title} | #{issue.iid}: {issue.title} \
                | Commit {commit.id}: {commit.message} | Snippet: {snippet.title}",
            text: "{.note}",
            ..EMPTY
        },
        Event {
            subject: ATTRIBUTES,
            when: "{object_kind=pipeline}",
            state: "{.status}",
            title: "Pipeline #{.id}: {commit.message} | Pipeline #{.id}",
            facts: &["{.ref}", "{.sha}", "{.duration} s"],
            list: "builds",
            item: "{.status=failed}failed: {.name} ({.failure_reason}) \
                | {.status=failed}failed: {.name}",
            link: "{.url} | {project.web_url}/-/pipelines/{.id}",
            ..EMPTY
        },
        Event {
            when: "{object_kind=build}",
            state: "{build_status}",
            title: "Job {build_name}",
            facts: &[
                "{ref}",
                "{sha}",
                "stage: {build_stage}",
                "{build_status=failed}{build_failure_reason}",
            ],
            link: "{repository.homepage}/-/jobs/{build_id} | {project.web_url}/-/jobs/{build_id}",
            ..EMPTY
        },
        Event {
            when: "{object_kind=deployment}",
            state: "{status}",
            title: "Deployment to {environment}",
            facts: &["{ref}", "{short_sha}"],
            text: "{commit_title}",
            link: "{deployable_url}",
            ..EMPTY
        },
        Event {
            when: "{object_kind=release}",
            state: ACTION,
            title: "Release {tag}",
            facts: &["{name}"],
            text: "{description}",
            ..EMPTY
        },
        Event {
            subject: ATTRIBUTES,
            when: "{object_kind=wiki_page}",
            state: ACTION,
            title: "Wiki page {.title}",
            text: "{.message}",
            ..EMPTY
        },
    ],
};
