// @ts-nocheck
// The ticket lives as long as the tab. The password is kept nowhere.

export const session = () => JSON.parse(sessionStorage.getItem('session'));

export async function logIn(user, password) {
  sessionStorage.setItem('session', JSON.stringify({...await (await call('sign-in', {user, password})).json(), id: Math.random()}));
}

// endLogin makes the ticket void. The request outlives the page. It fails in an outage, which must not hold up logOut.
export function endLogin() {
  fetch('ui/sign-out', {method: 'POST', keepalive: true, headers: {Authorization: `Bearer ${session()?.ticket}`}}).catch(() => {});
}

// logOut reloads the page, which leaves nothing of what the user saw.
export function logOut(why = '') {
  if (session()) localStorage.setItem('ended', JSON.stringify([session().id, ...ended()].slice(0, maxEnded)));
  sessionStorage.clear();
  sessionStorage.setItem('farewell', why);
  location.reload();
}

// A duplicated tab has a copy of the ticket. It learns of a logout from a list that all tabs share, also if
// the browser had put it to sleep.
const maxEnded = 100;
const ended = () => JSON.parse(localStorage.getItem('ended')) ?? [];
const hasEnded = () => session() && ended().includes(session().id);
if (hasEnded()) sessionStorage.clear();
for (const event of ['storage', 'pageshow', 'visibilitychange']) addEventListener(event, () => hasEnded() && logOut());

export const noAnswer = 'The frontend does not answer.';

// refusal is the frontend's reason, which is plain text. A load balancer has answers of its own.
export const refusal = (status, type, text) =>
  new Error(text && type?.startsWith('text/plain') && status !== 502 && status !== 504 ? text : `${noAnswer} A proxy gave the HTTP status ${status}.`);

export async function call(path, body, signal) {
  const ticket = session()?.ticket;
  const reply = await fetch(`ui/${path}`, {
    method: body ? 'POST' : 'GET', body: body && JSON.stringify(body), signal,
    headers: ticket ? {Authorization: `Bearer ${ticket}`} : {},
  }).catch(() => { throw new Error(noAnswer); });
  if (reply.ok) return reply;
  const why = (await reply.text()).trim();
  if (reply.status === 401 && ticket) logOut(why);
  throw refusal(reply.status, reply.headers.get('Content-Type'), why);
}

// run sends {sql, db, explain}. It never fails: an error is the last outcome.
export const run = (script, signal) =>
  call('sql', script, signal).then(reply => reply.json().catch(() => { throw new Error(noAnswer); }))
    .catch(err => ({db: script.db, outcomes: [{error: err.message}]}));

// A stream without an event for this long is dead, whatever TCP believes.
const silenceMs = 20e3;
const retryMs = 2e3;

// follow reads server-sent events until signal aborts, and connects again when they end.
// EventSource would do that, but cannot send the ticket in a header.
export async function follow(feeds, signal, onEvent, onTrouble) {
  while (!signal.aborted) {
    const silent = new AbortController();
    const watch = () => setTimeout(() => silent.abort(), silenceMs);
    let timer = watch(), why = 'The connection was lost.', reply;
    try {
      reply = await call('events?' + feeds.map(f => `feed=${f}`).join('&'), null, AbortSignal.any([signal, silent.signal]));
      for await (const [name, data] of events(reply.body)) {
        clearTimeout(timer);
        timer = watch();
        onEvent(name, data);
      }
    } catch (err) {
      if (!reply) why = err.message;
    }
    clearTimeout(timer);
    silent.abort();
    if (signal.aborted) return;
    onTrouble(why);
    await new Promise(resolve => setTimeout(resolve, retryMs));
  }
}

async function* events(body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = '', chunk; !(chunk = await reader.read()).done;) {
    const blocks = (rest + chunk.value).split('\n\n');
    rest = blocks.pop();
    for (const block of blocks) {
      const [, name, data] = block.match(/^event: (\w+)\ndata: (.*)$/s);
      yield [name, JSON.parse(data)];
    }
  }
}
