# Copy this file to Grafana's provisioning/datasources, and set GRAFANA_DB_PASSWORD in its environment.
# docs/time-series.md#grafana creates the user, and explains the settings.
apiVersion: 1
datasources:
  - name: dorisgo
    type: mysql
    url: 127.0.0.1:9030
    user: grafana
    jsonData:
      database: house
      timezone: "+00:00"
      timeInterval: 1m
    secureJsonData:
      password: $GRAFANA_DB_PASSWORD
