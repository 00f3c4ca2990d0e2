"""Writes the input of "promtool test rules" to standard output.

It has the cases of cases.yml, each beside a failing foreign program, and cases for each query of the dashboard.
All of them use the scrape interval of the manual.
"""

import json
import re
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
DOCS = HERE.parents[2] / 'docs'
DEFAULT_INTERVAL = '1m'

SERVER = 'job="ratis-kv", instance="a"'
FOREIGN = 'job="search", instance="x"'
# One job can scrape several programs, such as all pods of a Kubernetes cluster.
NEIGHBOUR = 'job="ratis-kv", instance="x"'

FAILING_PROGRAM = {
    f'up{{{FOREIGN}}}': '0+0x120',
    f'jvm_memory_used_bytes{{{FOREIGN}, area="heap"}}': '99+0x120',
    f'jvm_memory_max_bytes{{{FOREIGN}, area="heap"}}': '100+0x120',
    f'jvm_gc_collection_seconds_count{{{FOREIGN}}}': '0+1x120',
}


def manual_interval() -> str:
    """Returns the scrape interval of the manual's Prometheus configurations, which must agree."""
    intervals = set()
    for page in DOCS.glob('*.md'):
        for block in re.findall(r'```yaml\n(.*?)```', page.read_text(encoding='utf-8'), re.DOTALL):
            if 'scrape_configs:' in block:
                intervals.update(re.findall(r'scrape_interval: *(\w+)', block) or [DEFAULT_INTERVAL])
    if len(intervals) != 1:
        sys.exit(f'the manual must give one scrape interval, but gives {sorted(intervals)}')
    return intervals.pop()


def inputs(series: dict[str, str]) -> list[dict[str, str]]:
    return [{'series': name, 'values': values} for name, values in series.items()]


def alert_cases(interval: str) -> str:
    """Returns cases.yml with the foreign program in every case."""
    cases = (HERE / 'cases.yml').read_text(encoding='utf-8')
    tested = re.findall(rf'name: (\w+) fires .*\n *interval: {interval}\n', cases)
    untested = set(re.findall(r'name: (\w+) fires ', cases)) - set(tested)
    if untested:
        sys.exit(f"these alerts must fire in a case with the manual's interval of {interval}: {sorted(untested)}")
    foreign = ''.join(f'      - {json.dumps(each)}\n' for each in inputs(FAILING_PROGRAM))
    rules = json.dumps(str(HERE.parent / 'alerts.yml'))
    return cases.replace('input_series:\n', 'input_series:\n' + foreign).replace('../alerts.yml', rules)


def selected_series(query: str, target: str) -> dict[str, str]:
    """Returns a growing series of one target for each selector of a query."""
    series = {}
    for metric, matchers in re.findall(r'(\w+)\{(.*?)\}', query):
        labels = [target]
        for label, operator, value in re.findall(r'(\w+)(=~|!=|=)"(.*?)"', matchers):
            if label != 'job':
                match = 'other' if operator == '!=' else value.split('|')[0]
                labels.append(f'{label}="{match}"')
        for bucket in [['le="1"'], ['le="+Inf"']] if metric.endswith('_bucket') else [[]]:
            series[f'{metric}{{{", ".join(labels + bucket)}}}'] = '1+1x120'
    return series


def panel_case(name: str, query: str, series: dict[str, str], results: int, interval: str) -> dict[str, object]:
    # A range can hold enough samples just after a scrape, and too few just before the next one.
    checks = [
        {'expr': f'count(({query}) >= 0) or vector(0)', 'eval_time': time,
         'exp_samples': [{'labels': '{}', 'value': results}]}
        for time in ('10m1s', '10m59s')]
    return {'name': name, 'interval': interval, 'input_series': inputs(series), 'promql_expr_test': checks}


def dashboard_cases(interval: str) -> str:
    """Returns the cases for the dashboard, with "All" as its job."""
    dashboard = json.loads((HERE.parent / 'grafana-dashboard.json').read_text(encoding='utf-8'))
    variable = next(each for each in dashboard['templating']['list'] if each['name'] == 'job')
    # Without a custom value, "All" stands for the jobs that have a server.
    jobs = variable.get('allValue', 'ratis-kv')
    cases = []
    for panel in dashboard['panels']:
        for target in panel['targets']:
            query = target['expr'].replace('$job', jobs)
            others = {f'ratiskv_server_info{{{SERVER}}}': '1+0x120', **selected_series(query, FOREIGN)}
            if re.search(r'\b(jvm|process)_', query):
                others.update(selected_series(query, NEIGHBOUR))
                # An embedded member that a full heap has stopped reports no other metric of its own.
                stopped = {f'ratiskv_ready{{{SERVER}}}': '0+0x120', **selected_series(query, SERVER)}
                cases.append(panel_case(f'{panel["title"]} shows a stopped member', query, stopped, 1, interval))
            everything = {**others, **selected_series(query, SERVER)}
            cases.append(panel_case(f'{panel["title"]} shows a server', query, everything, 1, interval))
            cases.append(panel_case(f'{panel["title"]} shows no other program', query, others, 0, interval))
    return ''.join(f'  - {json.dumps(case)}\n' for case in cases)


if __name__ == '__main__':
    scrape_interval = manual_interval()
    sys.stdout.write(alert_cases(scrape_interval) + dashboard_cases(scrape_interval))
