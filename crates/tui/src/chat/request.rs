//! Requests: I/O that has exactly one answer. An update pairs a [`Request`], which is plain data,
//! with a function that applies its output to the model. The runner knows neither of them.
//!
//! The parameter `E` is always `Effect`, which itself contains these types.

use super::model::Model;
use futures::FutureExt;
use futures::future::BoxFuture;
use rustchat_client_core::Client;
use std::any::Any;
use std::fmt::{self, Debug};
use std::sync::Arc;

pub(crate) trait Request: Clone + Debug + Eq + Send + Sync + 'static {
    type Output: Send;

    fn run(self, client: Client) -> impl Future<Output = Self::Output> + Send;

    /// By default, a request is cancelled when the chat ends. One that returns `Some` gets a few
    /// seconds to finish, and has this output if it does not.
    fn output_if_abandoned(&self) -> Option<Self::Output> {
        None
    }
}

/// Applies the output `T` of a request to the model. Like all updates, it does no I/O.
pub(crate) trait Handler<T, E>:
    FnOnce(&mut Model, T, &mut Vec<E>) + Clone + Send + Sync + 'static
{
}

impl<T, E, F> Handler<T, E> for F where
    F: FnOnce(&mut Model, T, &mut Vec<E>) + Clone + Send + Sync + 'static
{
}

/// A request of any type, with its handler. Two are equal if their requests are.
#[derive(Clone)]
pub(crate) struct AnyRequest<E>(Arc<dyn Erased<E>>);

impl<E: 'static> AnyRequest<E> {
    pub(crate) fn new<R: Request>(request: R, handler: impl Handler<R::Output, E>) -> Self {
        let answer = move |request: &R, output| {
            let handler = handler.clone();
            Answer {
                apply: Box::new(move |model, effects| handler(model, output, effects)),
                is_needed_at_exit: request.output_if_abandoned().is_some(),
            }
        };
        Self(Arc::new(Typed { request, answer: Box::new(answer) }))
    }

    pub(crate) fn run(&self, client: Client) -> BoxFuture<'static, Answer<E>> {
        Arc::clone(&self.0).run(client)
    }

    /// See [`Request::output_if_abandoned`].
    pub(crate) fn answer_if_abandoned(&self) -> Option<Answer<E>> {
        self.0.answer_if_abandoned()
    }

    /// The request, if it is of this type.
    #[cfg(test)]
    pub(crate) fn get<R: Request>(&self) -> Option<&R> {
        Typed::of(&*self.0).map(|typed| &typed.request)
    }

    /// The answer that [`Self::run`] would give for this output, if the request is of this type.
    #[cfg(test)]
    pub(crate) fn answer<R: Request>(&self, output: R::Output) -> Option<Answer<E>> {
        Typed::<R, E>::of(&*self.0).map(|typed| typed.answer(output))
    }
}

impl<E: 'static> Debug for AnyRequest<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.request().fmt(f)
    }
}

impl<E: 'static> PartialEq for AnyRequest<E> {
    fn eq(&self, other: &Self) -> bool {
        self.0.has_request_of(&*other.0)
    }
}

impl<E: 'static> Eq for AnyRequest<E> {}

/// The output of a request, bound to its handler.
pub(crate) struct Answer<E> {
    apply: Box<Apply<E>>,
    /// Whether it must be applied even if the chat is ending.
    pub is_needed_at_exit: bool,
}

type Apply<E> = dyn FnOnce(&mut Model, &mut Vec<E>) + Send;

impl<E> Answer<E> {
    pub(crate) fn apply(self, model: &mut Model, effects: &mut Vec<E>) {
        (self.apply)(model, effects);
    }
}

impl<E> Debug for Answer<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Answer").finish_non_exhaustive()
    }
}

struct Typed<R: Request, E> {
    request: R,
    answer: Box<Bind<R, E>>,
}

type Bind<R, E> = dyn Fn(&R, <R as Request>::Output) -> Answer<E> + Send + Sync;

impl<R: Request, E: 'static> Typed<R, E> {
    fn of(erased: &dyn Erased<E>) -> Option<&Self> {
        (erased as &dyn Any).downcast_ref()
    }

    fn answer(&self, output: R::Output) -> Answer<E> {
        (self.answer)(&self.request, output)
    }
}

/// [`Typed`] without the type of its request.
trait Erased<E>: Any + Send + Sync {
    fn request(&self) -> &dyn Debug;
    fn has_request_of(&self, other: &dyn Erased<E>) -> bool;
    fn run(self: Arc<Self>, client: Client) -> BoxFuture<'static, Answer<E>>;
    fn answer_if_abandoned(&self) -> Option<Answer<E>>;
}

impl<R: Request, E: 'static> Erased<E> for Typed<R, E> {
    fn request(&self) -> &dyn Debug {
        &self.request
    }

    fn has_request_of(&self, other: &dyn Erased<E>) -> bool {
        Self::of(other).is_some_and(|other| other.request == self.request)
    }

    fn run(self: Arc<Self>, client: Client) -> BoxFuture<'static, Answer<E>> {
        self.request.clone().run(client).map(move |output| self.answer(output)).boxed()
    }

    fn answer_if_abandoned(&self) -> Option<Answer<E>> {
        self.request.output_if_abandoned().map(|output| self.answer(output))
    }
}
