// Compares two versions of an environment, such as that of yesterday with that of today.

import { h } from '../dom.js';
import { call } from '../api.js';
import { live } from '../live.js';
import { failed, filters, loaded, title } from '../parts.js';
import { Maps } from './maps.js';
import { changesOf, line, warningsOf, whatChanges } from './plan.js';
import { riskReasons } from './verdict.js';
import { pager } from './deployments.js';
import { count, moment, short } from '../text.js';

// promotion shows what an environment gets if it has the configuration of another one at the commit of a deployment.
function promotion(name, { id, with: other }, maps, redraw) {
  const read = loaded();
  const heading = `${name} with the configuration of ${other}`;
  return {
    title: heading,
    close: () => maps.close(),
    draw() {
      const answer = read(`${id} ${other}`, () => call('DeploymentService', 'PlanDeployment', { id, configurationOf: other }), redraw);
      const lines = answer.value ? changesOf(answer.value) : [];
      const there = [...live.deployments.values()].find((d) => d.environment === other && d.commit === answer.value?.plan.toCommit);
      return [
        h('p.crumbs', { 'data-key': 'crumbs' }, h('a', { href: `/ui/deployments/${encodeURIComponent(id)}` }, id)),
        h('h1', { 'data-key': 'h1' }, heading),
        answer.error ? failed({ message: answer.error.message }) : !answer.value ? h('p.soft', 'Comparing …')
          : lines.length ? [h('p.soft', `At commit ${short(answer.value.plan.toCommit)}, ${name} would get ${count(lines.length, 'change')}.`), h('ul.changes', lines.map(line)), there && maps.draw(there, answer.value, id)]
            : h('p.empty', `At commit ${short(answer.value.plan.toCommit)}, both have the same configuration.`),
      ];
    },
  };
}

export function page([name], redraw) {
  const chosen = filters(['from', 'to', 'id', 'with', 'layer']);
  const maps = new Maps(redraw, chosen);
  if (chosen.values.id && chosen.values.with) return promotion(name, chosen.values, maps, redraw);
  const history = pager('EnvironmentService', 'ListActivations', { environment: name, pageSize: 200 }, 'activations', redraw);
  const read = loaded();
  const readTitles = loaded();
  return {
    title: `Compare ${name}`,
    close: () => maps.close(),
    draw() {
      if (!live.ready || !history.read) return [h('h1', `Compare ${name}`), h('p.soft', 'Reading …')];
      const titles = new Map((readTitles(name, () => call('DeploymentService', 'ListDeployments', { environment: name, pageSize: 200 }), redraw).value?.deployments || []).map((d) => [d.id, d]));
      const targets = [...new Map(history.rows.filter((a) => a.deploymentId).map((a) => [a.deploymentId, a])).values()];
      const to = chosen.values.to || targets[0]?.deploymentId;
      const from = chosen.values.from || targets.find((a) => a.deploymentId !== to)?.deploymentId;
      const label = (a) => [short(a.commit), titles.has(a.deploymentId) && title(titles.get(a.deploymentId)).slice(0, 60), moment(a.at)].filter(Boolean).join(', ');
      const list = (text, field, value) => h('label', text, ' ', h('select', { 'data-key': field, onchange: (event) => { chosen.set(field, event.target.value); redraw(); } },
        targets.map((a) => h('option', { value: a.deploymentId, selected: a.deploymentId === value }, label(a)))));
      const head = [
        h('p.crumbs', { 'data-key': 'crumbs' }, h('a', { href: `/ui/environments/${encodeURIComponent(name)}` }, name)),
        h('h1', { 'data-key': 'h1' }, 'Compare two versions'),
      ];
      if (targets.length < 2) return [head, h('p.empty', `${name} has served one version only.`), history.button()];
      const answer = read(`${from} ${to}`, () => call('DeploymentService', 'PlanDeployment', { id: to, against: from }), redraw);
      const map = answer.error || answer.loading ? maps.close() : maps.draw(answer.value.deployment, answer.value, from);
      return [
        head,
        h('div.pair', { 'data-key': 'pair' }, list('From', 'from', from), list('To', 'to', to)),
        answer.error ? failed({ message: answer.error.message }) : answer.loading ? h('p.soft', 'Comparing …') : from === to ? h('p.empty', 'This is the same version.') : whatChanges(answer.value, { heading: 'Differences', map, reasons: riskReasons(answer.value.plan), others: warningsOf([answer.value]) }),
      ];
    },
  };
}
