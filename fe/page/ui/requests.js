// The requests about statements, tables and files (script.go, columns.go, upload.go), and the shapes of answers.

import {call, logOut, refusal, run, session} from './api.js';

/**
 * @typedef {{name: string, type: string}} Column
 *
 * @typedef {object} Outcome what a statement gave
 * @property {string} [error]
 * @property {number} [code]
 * @property {string} [place] where in its script a statement failed, and what was skipped
 * @property {string[]} [columns]
 * @property {('number' | 'date' | 'boolean' | 'text')[]} [kinds]
 * @property {(string | null)[][]} [rows]
 * @property {boolean} [cut]
 * @property {number} [affected]
 * @property {string} [info]
 * @property {number} [warnings]
 * @property {number} [ms]
 *
 * @typedef {Required<Pick<Outcome, 'columns' | 'kinds' | 'rows'>>} Result
 *
 * @typedef {object} Preview
 * @property {string} [statement]
 * @property {Column[]} [columns]
 * @property {string} found
 * @property {string[]} [warnings]
 * @property {string[]} [names]
 * @property {(string | null)[][]} [rows]
 *
 * @typedef {object} Receipt
 * @property {'Success' | 'Partial' | 'Failed'} status
 * @property {boolean} created
 * @property {boolean} [log]
 * @property {boolean} already
 * @property {boolean} unknown
 * @property {number} loaded
 * @property {number} filtered
 * @property {number} unselected
 * @property {number} unconverted
 * @property {number} ms
 * @property {string[]} [warnings]
 * @property {string} [failure]
 * @property {string} [error_url]
 */

/**
 * ask runs statements, and throws the first error.
 * @param {string[]} statements
 * @param {AbortSignal} [signal]
 */
export async function ask(statements, signal) {
  /** @type {{outcomes: Outcome[]}} */
  const {outcomes} = await run({sql: statements.join(';\n')}, signal);
  const failed = outcomes.find(o => o.error);
  if (failed) throw new Error(failed.error);
  return outcomes;
}

/**
 * describe finds a table, or the one that is named after a file. Its columns are null if there is none.
 * @param {{db: string, table: string, file?: string}} names
 * @param {AbortSignal} [signal]
 * @returns {Promise<{table: string, columns: Column[] | null}>}
 */
export const describe = async (names, signal) => (await call(`columns?${new URLSearchParams(names)}`, null, signal)).json();

/**
 * upload sends a file. It does without fetch, which tells no progress.
 * @template {'preview' | 'import'} Path
 * @param {Path} path
 * @param {URLSearchParams} query
 * @param {File} file
 * @param {AbortSignal} signal
 * @param {(share: number) => void} onProgress
 * @returns {Promise<Path extends 'preview' ? Preview : Receipt>}
 */
export const upload = (path, query, file, signal, onProgress) => new Promise((resolve, reject) => {
  const request = new XMLHttpRequest();
  request.open('POST', `ui/${path}?${query}`);
  request.setRequestHeader('Authorization', `Bearer ${session().ticket}`);
  request.upload.onprogress = e => onProgress(e.loaded / e.total);
  request.onerror = () => reject(new Error('The frontend does not answer, or the file has changed since you chose it.'));
  request.onabort = () => reject(new Error('Stopped.'));
  request.onload = () => {
    const text = request.responseText.trim();
    if (request.status === 401) logOut(text);
    if (request.status === 200 && request.getResponseHeader('Content-Type') === 'application/json') resolve(JSON.parse(text));
    else if (request.status === 413) reject(new Error('A proxy in front of the frontend refuses a file of this size.'));
    else reject(refusal(request.status, request.getResponseHeader('Content-Type'), text));
  };
  signal.addEventListener('abort', () => request.abort());
  request.send(file);
});
