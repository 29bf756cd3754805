import { lazy, Suspense } from "react";
import { Redirect, Route, Switch } from "wouter";
import { to, useCluster } from "../lib/cluster.ts";
import { decodeSegment } from "../lib/url.ts";
import { Empty } from "../parts/Plain.tsx";
import { OverviewPage } from "./overview/OverviewPage.tsx";
import { TopicsPage } from "./topics/TopicsPage.tsx";

// Pages that are not needed for the first render are loaded lazily.
const RecommendationsPage = lazy(() => import("./overview/RecommendationsPage.tsx"));
const TopicPage = lazy(() => import("./topic/TopicPage.tsx"));
const DataFlowPage = lazy(() => import("./flow/DataFlowPage.tsx"));
const GroupsPage = lazy(() => import("./groups/GroupsPage.tsx"));
const GroupPage = lazy(() => import("./groups/GroupPage.tsx"));
const TransactionsPage = lazy(() => import("./transactions/TransactionsPage.tsx"));
const TransactionPage = lazy(() => import("./transactions/TransactionPage.tsx"));
const BrokersPage = lazy(() => import("./brokers/BrokersPage.tsx"));
const BrokerPage = lazy(() => import("./brokers/BrokerPage.tsx"));
const StoragePage = lazy(() => import("./storage/StoragePage.tsx"));
const MirrorsPage = lazy(() => import("./mirrors/MirrorsPage.tsx"));
const BackupsPage = lazy(() => import("./backups/BackupsPage.tsx"));
const BalancingPage = lazy(() => import("./balancing/BalancingPage.tsx"));
const TelemetryPage = lazy(() => import("./telemetry/TelemetryPage.tsx"));
const QuotasPage = lazy(() => import("./quotas/QuotasPage.tsx"));
const ConnectPage = lazy(() => import("./connect/ConnectPage.tsx"));
const SchemasPage = lazy(() => import("./schemas/SchemasPage.tsx"));
const SubjectPage = lazy(() => import("./schemas/SubjectPage.tsx"));
const AccessPage = lazy(() => import("./access/AccessPage.tsx"));
const ClientErrorsPage = lazy(() => import("./access/Denials.tsx"));
const LearnPage = lazy(() => import("./learn/LearnPage.tsx"));
const DocsPage = lazy(() => import("./docs/DocsPage.tsx"));
const LabPage = lazy(() => import("./lab/LabPage.tsx"));

/** Routes to the pages of a cluster. The page of one item has that item as its key, so that no state carries over to the next. */
export function ClusterPages() {
  const { id, lab } = useCluster();
  return (
    <Suspense fallback={null}>
      <Switch>
        <Route path="/clusters/:id">
          <Redirect to={to.cluster(id)} replace />
        </Route>
        <Route path="/clusters/:id/overview">
          <OverviewPage />
        </Route>
        <Route path="/clusters/:id/recommendations" component={RecommendationsPage} />
        <Route path="/clusters/:id/topics">
          <TopicsPage />
        </Route>
        <Route path="/clusters/:id/topics/:topic/:tab?">
          {(p) => <TopicPage key={p.topic} topic={decodeSegment(p.topic)} tab={p.tab ?? "messages"} />}
        </Route>
        <Route path="/clusters/:id/data-flow">
          <DataFlowPage />
        </Route>
        <Route path="/clusters/:id/groups">
          <GroupsPage />
        </Route>
        <Route path="/clusters/:id/groups/:group/:tab?">
          {(p) => <GroupPage key={p.group} group={decodeSegment(p.group)} tab={p.tab} />}
        </Route>
        <Route path="/clusters/:id/schemas">
          <SchemasPage />
        </Route>
        <Route path="/clusters/:id/schemas/:subject/:tab?">
          {(p) => <SubjectPage key={p.subject} subject={decodeSegment(p.subject)} tab={p.tab ?? "schema"} />}
        </Route>
        <Route path="/clusters/:id/transactions">
          <TransactionsPage />
        </Route>
        <Route path="/clusters/:id/transactions/:producer">{(p) => <TransactionPage key={p.producer} producer={p.producer} />}</Route>
        <Route path="/clusters/:id/brokers">
          <BrokersPage />
        </Route>
        <Route path="/clusters/:id/brokers/:broker/:tab?">
          {(p) => <BrokerPage key={p.broker} broker={Number(p.broker)} tab={p.tab ?? "health"} />}
        </Route>
        <Route path="/clusters/:id/storage">
          <StoragePage />
        </Route>
        <Route path="/clusters/:id/mirrors">
          <MirrorsPage />
        </Route>
        <Route path="/clusters/:id/backups">
          <BackupsPage />
        </Route>
        <Route path="/clusters/:id/balancing">
          <BalancingPage />
        </Route>
        <Route path="/clusters/:id/client-metrics">
          <TelemetryPage />
        </Route>
        <Route path="/clusters/:id/client-errors" component={ClientErrorsPage} />
        <Route path="/clusters/:id/quotas">
          <QuotasPage />
        </Route>
        <Route path="/clusters/:id/connect">
          <ConnectPage />
        </Route>
        <Route path="/clusters/:id/access/:tab?">{(p) => <AccessPage tab={p.tab ?? "who"} />}</Route>
        <Route path="/clusters/:id/learn">
          <LearnPage />
        </Route>
        {lab && <Route path="/clusters/:id/lab" component={LabPage} />}
        <Route path="/clusters/:id/docs/*?">{(p) => <DocsPage page={p["*"] || "README"} />}</Route>
        <Route>
          <Empty title="Page not found">Select a page in the sidebar, or press Ctrl-K.</Empty>
        </Route>
      </Switch>
    </Suspense>
  );
}
