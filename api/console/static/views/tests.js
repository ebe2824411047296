// @ts-check
// The tests that a gate expects, each with its result and the link to its log.

import { h } from '../dom.js';
import { badge, when } from '../parts.js';
import { count } from '../text.js';

/** @typedef {{test: string, passed?: boolean, url?: string, reportedAt?: string}} Result */
/** @typedef {{name: string, state: string, waitingSince?: string, message?: string, results?: Result[]}} Test */

/** @type {Record<string, [string, string]>} */
const badges = { passed: ['Passed', 'good'], waiting: ['Waiting', 'wait'], failed: ['Failed', 'bad'], missing: ['Missing', 'warn'] };

/**
 * Lists the tests of a deployment at a gate.
 * @param {Test[]} [tests]
 */
export function testList(tests = []) {
  return tests.length > 0 && h('ul.tests', { 'aria-label': 'Tests' }, tests.map(testItem));
}

/**
 * Lists the newest results of an environment, for a gate at which nothing waits.
 * @param {string[]} names the tests that the gate expects
 * @param {Result[]} [results]
 */
export function newestResults(names, results = []) {
  const expected = results.filter(({ test }) => names.includes(test));
  return testList(expected.map((result) => ({ name: result.test, state: result.passed ? 'passed' : 'failed', results: [result] })));
}

/** @param {Test} test */
function testItem({ name, state, waitingSince, message, results = [] }) {
  const [label, tone] = badges[state] ?? [state, 'none'];
  const decisive = results.find(({ passed }) => state === (passed ? 'passed' : 'failed'));
  return h('li', { 'data-key': name, title: message },
    badge(label, tone), h('strong', name),
    decisive ? h('small', when(decisive.reportedAt)) : waitingSince && h('small', 'asked ', when(waitingSince)),
    results.length > 1 && h('small', count(results.length, 'report')),
    logLink(name, decisive?.url));
}

/**
 * Links to a log. The API accepts only HTTP and HTTPS, and this does not rely on it.
 * @param {string} name
 * @param {string} [url]
 */
function logLink(name, url = '') {
  return /^https?:\/\//i.test(url) && h('a', { href: url, rel: 'noreferrer', target: '_blank', 'aria-label': `Log of ${name}` }, 'Log');
}
