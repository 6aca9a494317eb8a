//! The events of GitHub, and of Gitea and Forgejo, which follow its format.

use super::table::{EMPTY, Event, Sender};

const NUMBERED: &str = "pull_request | issue | discussion";
const RESULT: &str = "{.conclusion} | {.status}";
const LABELS: &str = "label: {label.name} | labels: {.labels.name}";
const ASSIGNEE: &str = "assignee: {assignee.login} | assignees: {.assignees.login}";

pub(super) const GITHUB: Sender = Sender {
    when: "{sender.login}{repository.full_name} | {sender.login}{organization.login} \
        | {sender.login}{sender.node_id} | {zen}{hook_id}",
    facts: &["{repository.full_name} | {organization.login}", "by {sender.login}"],
    link: "{.html_url} | {repository.html_url}",
    other: Event { state: "{action}", title: "{$} | {repository.full_name}", ..EMPTY },
    boilerplate: &["repository", "sender", "organization", "installation", "enterprise"],
    // Without the header, the order decides: a comment also has its issue.
    events: &[
        Event {
            names: &["push"],
            when: "{ref}{before}{after}{pusher.name} | {ref}{before}{after}{pusher.login}",
            state: "{after=00000000*}deleted | {forced=true}force-pushed | pushed",
            title: "{ref=refs/tags/*}Tag {ref} | Branch {ref}",
            facts: &["commits: {total_commits}"],
            list: "commits",
            item: "{.id} {.message} ({.author.name}) | {.id} {.message}",
            link: "{compare} | {compare_url}",
            ..EMPTY
        },
        Event {
            names: &["create", "delete"],
            when: "{ref}{ref_type}",
            state: "{$}d",
            title: "{ref_type=tag}Tag {ref} | Branch {ref}",
            ..EMPTY
        },
        Event {
            names: &["issue_comment", "pull_request_review_comment", "discussion_comment"],
            subject: NUMBERED,
            when: "{comment.body}",
            state: "{action=created}comment | comment {action}",
            title: "#{.number}: {.title}",
            facts: &["{comment.path}"],
            text: "{comment.body}",
            link: "{comment.html_url}",
            ..EMPTY
        },
        Event {
            names: &["commit_comment"],
            subject: "comment",
            when: "{.commit_id}",
            state: "comment",
            title: "Commit {.commit_id}",
            facts: &["{.path}"],
            text: "{.body}",
            ..EMPTY
        },
        Event {
            names: &[
                "pull_request_review",
                "pull_request_approved",
                "pull_request_rejected",
                "pull_request_comment",
            ],
            subject: "pull_request",
            when: "{review.state} | {review.type}",
            state: "{action=submitted}{review.state} \
                | {review.type=pull_request_review_approved}approved \
                | {review.type=pull_request_review_rejected}changes requested \
                | {action=reviewed}commented | review {action}",
            title: "Pull request #{.number}: {.title}",
            text: "{review.body} | {review.content}",
            link: "{review.html_url}",
            ..EMPTY
        },
        Event {
            names: &["pull_request"],
            subject: "pull_request",
            state: "{action=closed}{.merged=true}merged | {action=synchronize*}updated | {action}",
            title: "Pull request #{.number}: {.title}",
            facts: &[
                "{.head.ref} → {.base.ref}",
                "{.draft=true}draft",
                LABELS,
                ASSIGNEE,
                "reviewer: {requested_reviewer.login} | reviewer: {requested_team.name}",
            ],
            text: "{action=opened}{.body}",
            ..EMPTY
        },
        Event {
            names: &["issues"],
            subject: "issue",
            state: "{action}",
            title: "Issue #{.number}: {.title}",
            facts: &["{action=closed}{.state_reason}", LABELS, ASSIGNEE],
            text: "{action=opened}{.body}",
            ..EMPTY
        },
        Event {
            names: &["discussion"],
            subject: "discussion",
            state: "{action}",
            title: "Discussion #{.number}: {.title}",
            text: "{action=created}{.body} | {answer.body}",
            ..EMPTY
        },
        Event {
            names: &["release"],
            subject: "release",
            state: "{action}",
            title: "Release {.tag_name}",
            facts: &["{.name}", "{.prerelease=true}pre-release", "{.draft=true}draft"],
            text: "{.body}",
            ..EMPTY
        },
        Event {
            names: &["deployment_status", "deployment"],
            subject: "deployment",
            state: "{deployment_status.state} | {action}",
            title: "Deployment to {.environment}",
            facts: &["{.ref}", "{.sha}"],
            text: "{deployment_status.description} | {.description}",
            link: "{deployment_status.log_url} | {deployment_status.target_url}",
            ..EMPTY
        },
        Event {
            names: &["workflow_run"],
            subject: "workflow_run",
            state: RESULT,
            title: "Workflow {workflow.name} #{.run_number} | Workflow {.name} #{.run_number}",
            facts: &["{.head_branch}", "{.head_sha}"],
            text: "{.display_title}",
            ..EMPTY
        },
        Event {
            names: &["workflow_job"],
            subject: "workflow_job",
            state: RESULT,
            title: "Job {.name} of {.workflow_name} | Job {.name}",
            facts: &["{.head_branch}", "{.head_sha}"],
            list: ".steps",
            item: "{.conclusion=failure}failed: {.name}",
            ..EMPTY
        },
        Event {
            names: &["check_run", "check_suite"],
            subject: "check_run | check_suite",
            state: RESULT,
            title: "Check {.name} | Checks of {.app.name}",
            facts: &["{.head_branch} | {.check_suite.head_branch}", "{.head_sha}"],
            text: "{.output.title}",
            ..EMPTY
        },
        Event {
            names: &["status"],
            when: "{context}{state}{sha}",
            state: "{state}",
            title: "Check {context}",
            facts: &["{branches.name}", "{sha}"],
            text: "{description}",
            link: "{target_url} | {commit.html_url}",
            ..EMPTY
        },
        Event {
            names: &["dependabot_alert", "code_scanning_alert", "secret_scanning_alert"],
            subject: "alert",
            when: "{.number}",
            state: "{action}",
            title: "Security alert #{.number}: {.security_advisory.summary} \
                | Security alert #{.number}: {.rule.description} \
                | Security alert #{.number}: exposed {.secret_type} | Security alert #{.number}",
            facts: &[
                "severity: {.security_advisory.severity} | severity: {.rule.severity}",
                "{.dependency.package.name} | {.most_recent_instance.location.path}",
                "{.security_advisory.cve_id}",
                "fixed in {.security_vulnerability.first_patched_version.identifier}",
                "{.dismissed_reason} | {.resolution}",
            ],
            ..EMPTY
        },
        Event {
            names: &["package", "registry_package"],
            subject: "package | registry_package",
            state: "{action}",
            title: "Package {.name}",
            facts: &["{.package_version.version} | {.version}", "{.package_type} | {.type}"],
            ..EMPTY
        },
        Event {
            names: &["milestone"],
            subject: "milestone",
            state: "{action}",
            title: "Milestone {.title}",
            facts: &["open issues: {.open_issues}", "due {.due_on}"],
            ..EMPTY
        },
        Event {
            names: &["fork"],
            subject: "forkee",
            state: "forked",
            title: "{.full_name}",
            ..EMPTY
        },
        Event {
            names: &["ping"],
            when: "{zen}{hook_id}",
            state: "ping",
            title: "The webhook works",
            facts: &["events: {hook.events}"],
            ..EMPTY
        },
    ],
};
