package browsertest

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

// watchJob follows a Routine Load through a bad message. The job keeps running, so that its metrics exist.
func watchJob(c *cluster, b *browser) {
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "sales"))
	check(c.t, err)
	c.t.Cleanup(broker.Close)
	producer, err := kgo.NewClient(kgo.SeedBrokers(broker.ListenAddrs()...), kgo.DefaultProduceTopic("sales"))
	check(c.t, err)
	defer producer.Close()
	produce := func(message string) {
		check(c.t, producer.ProduceSync(c.t.Context(), kgo.StringRecord(message)).FirstErr())
	}

	c.exec(fmt.Sprintf(`CREATE ROUTINE LOAD shop.feed ON orders COLUMNS TERMINATED BY ","
		FROM KAFKA ("kafka_broker_list" = "%s", "kafka_topic" = "sales")`, broker.ListenAddrs()[0]))
	produce("1,Oslo,2.50")
	b.view("tables")
	b.see("shop.feed sales into orders .*running 0 1 0")

	produce(markup)
	b.see("shop.feed sales into orders .*" + markup + ".* paused")
	b.shoot("jobs")

	c.exec("RESUME ROUTINE LOAD FOR shop.feed")
	b.see("shop.feed sales into orders .*running 0 1 1")
}
