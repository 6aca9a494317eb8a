//! The reasons why a plan cannot be made or followed.

use rustchat_store::StoreError;

#[derive(Debug, thiserror::Error)]
pub enum PlanError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error("this server's data is damaged and cannot be used for a recovery: {0}")]
    Damaged(String),
    #[error("the node ID {0:?} is not a number")]
    NodeId(String),
    #[error("this server belongs to no cluster yet: there is nothing to recover")]
    NoCluster,
    #[error("there are no plans")]
    NoPlans,
    #[error("the plans are of different clusters")]
    SeveralClusters,
    #[error("two plans are of the same server: use only the newest")]
    SameServer,
    #[error(
        "the plan does not include the data here, of server {server} of cluster {cluster}: make its \
         plan, and merge it with those of the other servers"
    )]
    NotIncluded { server: String, cluster: String },
    #[error("the data here, of server {0}, has changed since the plan was made: make a new one")]
    Changed(String),
    #[error("the plan chooses server {0}: run this there, and on no other server")]
    OtherChosen(String),
}
