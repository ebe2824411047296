// A commit that waits for approval in several environments: all plans, and one button.

import { h } from '../dom.js';
import { call } from '../api.js';
import { live, may, stands } from '../live.js';
import { ask, commit, change, failed, learn, loaded, riskBadge, section, stateBadge, title } from '../parts.js';
import { confirmApproval } from './confirmation.js';
import { decisionBar } from './decision.js';
import { approved, copyComment, rejection, remarked, remarks, seen } from './deployment.js';
import { planKey } from './gate.js';
import { Maps } from './maps.js';
import { risks } from './overview.js';
import { changesOf, sameChanges, summary, warningsOf, whatChanges } from './plan.js';
import { isSerious, riskReasons } from './verdict.js';
import { count, riskOf, short, stateOf } from '../text.js';

export function page([id], redraw) {
  const read = loaded();
  let results = null; // what came of each approval, while they are given
  const leftOut = new Set(); // deployments about which the person does not decide now
  const maps = new Maps(redraw);
  let mapped = ''; // the deployment whose map is open. There is one at a time, because a node keeps few previews.
  return {
    title: short(id),
    close: () => maps.close(),
    draw() {
      if (!live.ready) return [h('h1', short(id)), h('p.soft', 'Reading …')];
      const all = [...live.deployments.values()].filter((d) => d.commit === id).sort((a, b) => a.environment.localeCompare(b.environment));
      if (!all.length) return failed({ message: `No deployment of ${short(id)} is known here.`, status: 404 });
      // A deployment whose checks failed has no plan. The riskiest come first.
      const planned = all.filter((d) => d.risk).sort((a, b) => risks.indexOf(b.risk) - risks.indexOf(a.risk));
      const key = planned.map((d) => `${d.id} ${d.digest} ${planKey(d)}`).join();
      const plans = read(key, () => Promise.all(planned.map((d) => call('DeploymentService', 'PlanDeployment', { id: d.id, includeFiles: true }).then(learn))), redraw);
      const waiting = all.filter((d) => stateOf(d) === 'AwaitingApproval');
      const mine = waiting.filter((d) => may('approver', d.environment))
        .flatMap((d) => (plans.value || []).filter((shown) => shown.deployment.id === d.id).map((shown) => ({ ...d, planId: shown.deployment.planId, review: shown.deployment.review, plan: shown.plan, answer: shown })));
      const chosen = mine.filter((d) => !leftOut.has(d.id));
      const tick = (d) => all.length > 1 && mine.some((one) => one.id === d.id) && h('input', {
        type: 'checkbox', checked: !leftOut.has(d.id), 'aria-label': `Decide for ${d.environment}`, onchange: () => { if (!leftOut.delete(d.id)) leftOut.add(d.id); redraw(); },
      });
      const disabled = !stands() || !chosen.length;
      const groups = grouped(plans.value || []);
      const withData = groups.flatMap((g) => g.answers).filter((a) => changesOf(a).some((c) => c.data));
      mapped ||= (withData.find((a) => stateOf(a.deployment) === 'AwaitingApproval') || withData[0])?.deployment.id || '';
      const mapOf = (answers) => {
        const answer = answers.find((a) => a.deployment.id === mapped);
        const others = answers.filter((a) => a !== answer && withData.includes(a));
        return (answer || others.length > 0) && live.session?.preview && h('div.seen', { 'data-key': 'map' },
          answer && maps.draw(live.deployments.get(mapped) || answer.deployment, answer),
          others.length > 0 && h('div.buttons', others.map(({ deployment: d }) => h('button', { type: 'button', onclick: () => { mapped = d.id; redraw(); } }, `Map of ${d.environment}`))));
      };
      const showRows = (answer) => (layer, sign) => {
        mapped = answer.deployment.id;
        maps.showRows(layer, sign);
      };
      const completed = all.every((d) => stateOf(d) === 'Completed');
      const tone = waiting.length ? 'wait' : completed ? 'good' : 'none';
      return [
        h('div.top', { 'data-key': 'top' }, h('div.heading', h('h1', title(planned[0] || all[0]))), h('p.soft', commit(id), all[0].author && ` by ${all[0].author}`, `, in ${count(all.length, 'environment')}.`)),
        plans.error && failed(plans.error),
        !plans.value && !plans.error && h('p.soft', 'Reading the plans …'),
        groups.map(({ answers }) => section(answers.map((a) => a.deployment.environment).join(', '),
          answers.length > 1 && h('p.soft', `The same changes in ${count(answers.length, 'environment')}${summary(answers[0], 1) ? '' : ': none'}.`),
          whatChanges(answers[0], { map: mapOf(answers), reasons: riskReasons(answers[0].plan, live.session?.preview && showRows(answers[0])) }))),
        warningsOf(plans.value || []),
        h('section.gates', { 'data-key': 'gates', class: `tone-${tone}`, 'aria-label': 'Progress' },
          h('p.gate-title', { role: 'status' }, waiting.length ? `Awaiting approval in ${count(waiting.length, 'environment')}.` : 'No deployment of this commit is awaiting approval.'),
          h('ul.states', all.map((d) => h('li', { 'data-key': d.id }, tick(d), ' ', h('a', { href: `/ui/deployments/${encodeURIComponent(d.id)}` }, d.environment), ' ', stateBadge(d), ' ', riskBadge(riskOf(d.risk)), results?.get(d.id) && h('small', ` ${results.get(d.id)}`)))),
          mine.length > 0 && plans.value && decisionBar(planned.find((d) => chosen.some(({ id }) => id === d.id))?.risk, remarks(), [
            h('button', { class: !chosen.some((d) => isSerious(d.risk)) && 'primary', type: 'button', disabled, onclick: (event) => approveAll(event.currentTarget, chosen) }, `Approve in ${count(chosen.length, 'environment')}`),
            h('button', { type: 'button', disabled, onclick: (event) => rejectAll(event.currentTarget, chosen) }, 'Reject')])),
      ];
    },
  };

  async function approveAll(button, list) {
    if (button.busy || !await confirmApproval(list.map((d) => ({ name: d.environment, plan: d.plan, unopened: maps.unopened(d.id, d.answer), notices: d.answer?.deployment?.notices, review: d.review })))) return;
    const note = remarked();
    await decideAll(button, list, (d) => change('ApproveDeployment', { ...seen(d), ...note }).then((answer) => approved(d, answer.deployment)));
  }

  async function rejectAll(button, list) {
    const names = list.map((d) => d.environment).join(', ');
    const answers = await ask({ label: `Reject for ${names}`, confirm: rejection(names), submit: 'Reject', reason: 'required', opened: copyComment });
    if (answers) await decideAll(button, list, (d) => change('RejectDeployment', { id: d.id, reason: answers.reason }).then(() => 'Rejected.'));
  }

  // decideAll decides about one deployment after the other, and says for each what came of it.
  async function decideAll(button, list, decide) {
    if (button.busy) return;
    button.busy = true;
    button.setAttribute('aria-busy', 'true');
    results = new Map();
    for (const d of list) {
      results.set(d.id, 'asking …');
      redraw();
      results.set(d.id, await decide(d).catch((error) => error.message));
    }
    button.busy = false;
    button.removeAttribute('aria-busy');
    redraw();
  }
}

// grouped puts together the environments in which a commit changes the same.
function grouped(answers) {
  const groups = new Map();
  for (const answer of answers) {
    const key = sameChanges(answer);
    if (!groups.has(key)) groups.set(key, { answers: [] });
    groups.get(key).answers.push(answer);
  }
  return [...groups.values()];
}
